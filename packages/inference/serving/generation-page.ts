// The demo page of `thaw serve` for a language model, which continues the text in the box.

import { defaultSampling } from '@thaw/engine/text-generation/sample-token.ts';
import { type Insert, markup } from '@thaw/pages/markup.ts';

/** The task-specific parts of the demo page. */
export interface PageParts {
  readonly body: Insert;
  readonly script: string;
  readonly style?: string;
}

export const eventsScript = `
/** Calls take with each event, whose JSON comes after "data: " and ends with an empty line. */
async function readEvents(response, take) {
  const reader = response.body.pipeThrough(new TextDecoderStream()).getReader();
  let rest = '';
  for (let piece = await reader.read(); !piece.done; piece = await reader.read()) {
    const events = (rest + piece.value).split('\\n\\n');
    rest = events.pop();
    for (const event of events) if (event !== 'data: [DONE]') take(JSON.parse(event.slice('data: '.length)));
  }
}
`;

const script = `
const byId = (id) => document.getElementById(id);
const [form, text, button, said] = ['form', 'text', 'button', 'said'].map(byId);
const number = (id) => Number(byId(id).value);
const label = button.textContent;
let writing = null;
${eventsScript}
function take({ text: more, tokens, seconds, error }) {
  if (more !== undefined) {
    text.value += more;
    text.scrollTop = text.scrollHeight;
  } else said.textContent = error ?? tokens + ' tokens in ' + seconds.toFixed(1) + ' s';
}

async function write() {
  writing = new AbortController();
  button.textContent = 'Stop';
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

export function generationPage({ name }: { readonly name: string }): PageParts {
  const body = markup`<header><h1>${name}</h1><p class="lead">Enter a prompt, and the model continues it.</p></header>
<main><section><form id="form"><p><label>Prompt<br><textarea id="text" rows="16" cols="80" autofocus></textarea></label></p>
${samplingFields(100)}
<p><button id="button">Generate</button> <span id="said" class="note" aria-live="polite"></span></p></form>
</section></main>`;
  return { body, script };
}

export function samplingFields(tokens: number): Insert {
  return markup`<p><label>At most <input id="tokens" type="number" value="${tokens}" min="1" max="4096" required> tokens</label>,
<label>temperature <input id="temperature" type="number" value="${defaultSampling.temperature}" min="0" max="100" step="0.1" required></label>,
<label>seed <input id="seed" type="number" value="1" min="0" max="999999999" required></label></p>`;
}
