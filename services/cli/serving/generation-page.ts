// The demo page of `thaw serve` for text generation. A language model continues the text in the box; a chat model
// replies below it.

import type { TaskName } from '@thaw/common/task-names.ts';
import { type Insert, markup } from '@thaw/pages/markup.ts';
import { defaultSampling } from '@thaw/trainer/generation/sample-token.ts';

/** The task-specific parts of the demo page. */
export interface PageParts {
  readonly body: Insert;
  readonly script: string;
}

const script = `
const byId = (id) => document.getElementById(id);
const [form, text, button, said] = ['form', 'text', 'button', 'said'].map(byId);
const number = (id) => Number(byId(id).value);
const label = button.textContent;
/** A completion is appended to the prompt box. */
const written = byId('answer') ?? text;
let writing = null;

/** Calls take with each event, whose JSON comes after "data: " and ends with an empty line. */
async function readEvents(response, take) {
  const reader = response.body.pipeThrough(new TextDecoderStream()).getReader();
  let rest = '';
  for (let piece = await reader.read(); !piece.done; piece = await reader.read()) {
    const events = (rest + piece.value).split('\\n\\n');
    rest = events.pop();
    for (const event of events) take(JSON.parse(event.slice('data: '.length)));
  }
}

function take({ text: more, tokens, seconds, error }) {
  if (more !== undefined) {
    written.value += more;
    written.scrollTop = written.scrollHeight;
  } else said.textContent = error ?? tokens + ' tokens in ' + seconds.toFixed(1) + ' s';
}

async function write() {
  writing = new AbortController();
  button.textContent = 'Stop';
  if (written !== text) written.value = '';
  said.textContent = 'waiting for the model …';
  const asked = { text: text.value, tokens: number('tokens'), temperature: number('temperature'), seed: number('seed'), stream: true };
  const headers = { 'content-type': 'application/json' };
  try {
    const response = await fetch('generate', { method: 'POST', body: JSON.stringify(asked), headers, signal: writing.signal });
    if (response.ok) await readEvents(response, take);
    else take(await response.json());
  } catch {
    said.textContent = writing.signal.aborted ? 'stopped' : 'The server is not responding.';
  }
  writing = null;
  button.textContent = label;
}

form.addEventListener('submit', (event) => {
  event.preventDefault();
  if (writing) writing.abort();
  else write();
});
`;

export function generationPage({ name, task }: { readonly name: string; readonly task: TaskName }): PageParts {
  const isChat = task === 'chat';
  const lead = isChat ? 'Ask a question, and the model answers.' : 'Enter a prompt, and the model continues it.';
  const answer = isChat ? markup`<blockquote><output id="answer"></output></blockquote>` : '';
  const body = markup`<header><h1>${name}</h1><p class="lead">${lead}</p></header>
<main><section><form id="form"><p><label>${isChat ? 'Question' : 'Prompt'}<br><textarea id="text" rows="${isChat ? 6 : 16}" cols="80" autofocus></textarea></label></p>
<p><label>At most <input id="tokens" type="number" value="100" min="1" max="4096" required> tokens</label>,
<label>temperature <input id="temperature" type="number" value="${defaultSampling.temperature}" min="0" max="100" step="0.1" required></label>,
<label>seed <input id="seed" type="number" value="1" min="0" max="999999999" required></label></p>
<p><button id="button">${isChat ? 'Ask' : 'Generate'}</button> <span id="said" class="note" aria-live="polite"></span></p></form>
${answer}</section></main>`;
  return { body, script };
}
