// The page of `thaw serve` for a chat model. It holds the conversation in the browser and sends all of it to the chat
// completions endpoint. Messages are inserted only as text.

import { markup } from '@thaw/pages/markup.ts';
import { eventsScript, type PageParts, samplingFields } from '../generation-page.ts';

const style = `
body{height:100dvh;display:flex;flex-direction:column}
header,main{width:100%;max-width:50rem}
header{display:flex;align-items:center;justify-content:space-between;gap:1rem;padding:1rem}
h1{font-size:1.4rem}
main{flex:1;min-height:0;display:flex;flex-direction:column;padding-bottom:1rem}
#log{flex:1;overflow-y:auto;display:flex;flex-direction:column;gap:.75rem}
#log:empty::before{content:"Send a message to start the conversation.";color:var(--muted);margin:auto}
#log p{max-width:85%;padding:.55rem .9rem;border-radius:12px;white-space:pre-wrap;overflow-wrap:anywhere}
#log p:empty::before{content:"…"}
.user{align-self:flex-end;background:var(--accent);color:var(--page)}
.assistant{align-self:flex-start;background:var(--card);border:1px solid var(--rule)}
#said{min-height:1.5em}
.composer{display:flex;gap:.5rem}
textarea,button{font:inherit;color:inherit;background:var(--card);border:1px solid var(--muted);border-radius:8px;padding:.5rem .9rem}
textarea{flex:1;min-width:0;resize:none}
button{cursor:pointer;white-space:nowrap}
details{margin-top:.5rem}
`;

const script = `
const byId = (id) => document.getElementById(id);
const [form, text, button, said, log] = ['form', 'text', 'button', 'said', 'log'].map(byId);
const number = (id) => Number(byId(id).value);
/** The controller of the request in progress. */
let writing = null;
${eventsScript}
function addMessage(role, content) {
  const message = Object.assign(document.createElement('p'), { className: role, textContent: content, dir: 'auto' });
  log.append(message);
  log.scrollTop = log.scrollHeight;
  return message;
}

function setWriting(controller, status) {
  writing = controller;
  button.textContent = controller ? 'Stop' : 'Send';
  log.ariaBusy = String(controller !== null);
  said.textContent = status;
}

/** Streams the reply into an element, and returns the status to show. */
async function streamReply(messages, reply, signal) {
  let status = '';
  const take = ({ error, choices: [choice] = [] }) => {
    if (error) status = error.message;
    if (choice?.finish_reason === 'length') status = 'The reply reached the token limit.';
    const isAtEnd = log.scrollHeight - log.scrollTop - log.clientHeight < 40;
    reply.textContent += choice?.delta.content ?? '';
    if (isAtEnd) log.scrollTop = log.scrollHeight;
  };
  const body = JSON.stringify({ messages, max_tokens: number('tokens'), temperature: number('temperature'), seed: number('seed'), stream: true });
  try {
    const response = await fetch('v1/chat/completions', { method: 'POST', body, headers: { 'content-type': 'application/json' }, signal });
    if (response.ok) await readEvents(response, take);
    else take(await response.json());
    return status;
  } catch {
    return signal.aborted ? 'Stopped.' : 'The server is not responding.';
  }
}

async function send() {
  const question = addMessage('user', text.value);
  const messages = Array.from(log.children, (one) => ({ role: one.className, content: one.textContent }));
  const reply = addMessage('assistant', '');
  const controller = new AbortController();
  text.value = '';
  text.focus();
  setWriting(controller, '');
  const status = await streamReply(messages, reply, controller.signal);
  // A new chat may have started in the meantime.
  if (writing !== controller) return;
  if (reply.textContent !== '') return setWriting(null, status);
  // An unanswered message returns to the text box, so that the roles keep alternating.
  text.value = [question.textContent, text.value].filter(Boolean).join('\\n');
  question.remove();
  reply.remove();
  setWriting(null, status || 'The reply was empty.');
}

form.addEventListener('submit', (event) => {
  event.preventDefault();
  if (writing) writing.abort();
  else if (text.value.trim() !== '') send();
});
form.addEventListener('invalid', () => { form.querySelector('details').open = true; }, true);
text.addEventListener('keydown', (event) => {
  if (event.key !== 'Enter' || event.shiftKey || event.isComposing) return;
  event.preventDefault();
  if (!writing) form.requestSubmit();
});
byId('restart').addEventListener('click', () => {
  writing?.abort();
  setWriting(null, '');
  log.replaceChildren();
  text.focus();
});
`;

export function chatPage({ name }: { readonly name: string }): PageParts {
  const body = markup`<header><h1>${name}</h1><button id="restart" type="button">New chat</button></header>
<main><div id="log" role="log" aria-label="Conversation" tabindex="0"></div><p id="said" class="note" aria-live="polite"></p>
<form id="form"><div class="composer"><textarea id="text" rows="2" aria-label="Message" placeholder="Message (Shift+Enter for a new line)" autofocus></textarea><button id="button">Send</button></div>
<details><summary>Settings</summary>${samplingFields(256)}</details></form></main>`;
  return { body, script, style };
}
