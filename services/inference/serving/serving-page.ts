// The demo page of `thaw serve`: drop a file or type a text to see the model's prediction.

import { contentPolicy } from '@thaw/pages/content-policy.ts';
import { markup } from '@thaw/pages/markup.ts';
import { pageStyle } from '@thaw/pages/page-style.ts';
import { standalonePage } from '@thaw/pages/standalone-page.ts';
import { labelRulesOf, modalityOf, objectiveOf } from '@thaw/tasks/tasks.ts';
import { readsPairs, type TrainedModel } from '../model/open-trained-model.ts';
import { chatPage } from './chat/chat-page.ts';
import { generationPage, type PageParts } from './generation-page.ts';
import { objectsScript, objectsStyle } from './objects-script.ts';

const extraPolicyDirectives = ["connect-src 'self'"];

/** Predictions are inserted as text, never as HTML. */
const script = `${objectsScript}
const byId = (id) => document.getElementById(id);
const [form, file, text, question, first, answer] = ['form', 'file', 'text', 'question', 'first', 'answer'].map(byId);

function shown(value) {
  if (typeof value === 'number') return String(Number(value.toPrecision(4)));
  if (value === null || typeof value !== 'object') return String(value);
  return JSON.stringify(value);
}

function rowsOf(found) {
  if (found.error !== undefined) return [['error', found.error]];
  if (found.objects) return objectRows(found.objects);
  const { probabilities, ...others } = found;
  const rows = Object.entries(others).map(([name, value]) => [name, shown(value)]);
  if (probabilities === null || typeof probabilities !== 'object') return rows;
  const sorted = Object.entries(probabilities).sort((a, b) => b[1] - a[1]).slice(0, 10);
  return [...rows, ...sorted.map(([name, value]) => [name, (100 * value).toFixed(1) + ' %'])];
}

async function ask(body, type) {
  answer.textContent = '…';
  try {
    const response = await fetch('predict', { method: 'POST', body, headers: { 'content-type': type } });
    const found = await response.json();
    const table = document.createElement('table');
    for (const [name, value] of rowsOf(found)) {
      const row = table.insertRow();
      const head = document.createElement('th');
      head.textContent = name;
      row.append(head);
      row.insertCell().textContent = value;
    }
    answer.replaceChildren(...(found.objects ? await marked(body, found.objects) : []), table);
  } catch {
    answer.textContent = 'The server is not responding.';
  }
}

function askFile(chosen) {
  if (chosen) ask(chosen, 'application/octet-stream');
}

form.addEventListener('submit', (event) => {
  event.preventDefault();
  const asked = () => {
    if (question) return { question: question.value, context: text.value };
    return first ? { text: first.value, text_pair: text.value } : { text: text.value };
  };
  if (text) ask(JSON.stringify(asked()), 'application/json');
  else askFile(file.files[0]);
});
if (file) file.addEventListener('change', () => askFile(file.files[0]));
document.addEventListener('dragover', (event) => event.preventDefault());
document.addEventListener('drop', (event) => {
  event.preventDefault();
  const [dropped] = event.dataTransfer.files;
  if (file) askFile(dropped);
  else if (dropped) dropped.text().then((value) => { text.value = value; });
});
`;

export interface ServedPage {
  readonly html: string;
  /** The Content-Security-Policy, also sent as a header. */
  readonly policy: string;
}

export type ServedModel = Pick<TrainedModel, 'name' | 'task'> & Partial<Pick<TrainedModel, 'preprocessing'>>;

export function servingPage(result: ServedModel): ServedPage {
  const isGenerative = objectiveOf(result.task).predictions.isGenerative;
  const generativePage = result.task === 'chat' ? chatPage : generationPage;
  const parts = isGenerative ? generativePage(result) : predictionPage(result);
  const shown = { style: objectsStyle, ...parts, title: result.name, more: extraPolicyDirectives };
  return { html: standalonePage(shown), policy: contentPolicy({ ...shown, style: pageStyle + shown.style }) };
}

function predictionPage(result: ServedModel): PageParts {
  const { name, task } = result;
  const { noun, canBeInline } = modalityOf(task);
  const hasQuestion = labelRulesOf(task).textLayout === 'question';
  const first = readsPairs(result)
    ? markup`<p><label>First text<br><textarea id="first" rows="4" cols="70" required></textarea></label></p>`
    : null;
  const fields = canBeInline
    ? markup`${first}${hasQuestion ? markup`<p><label>Question<br><input id="question" size="60" required></label></p>` : null}
<p><label>${first ? 'Second text' : 'Text'}<br><textarea id="text" rows="10" cols="70" required></textarea></label></p><p><button>Predict</button></p>`
    : markup`<p><label>Drop your ${noun} anywhere on this page, or choose a file: <input id="file" type="file"></label></p>`;
  const body = markup`<header><h1>${name}</h1><p class="lead">Run the model on your own ${noun}.</p></header>
<main><section><form id="form">${fields}</form></section><section id="answer" aria-live="polite"></section></main>`;
  return { body, script };
}
