// The script of the demo page for predictions. Every file or text gets a row and a request of its own, so no prediction
// can appear next to another sample's name. Names and predictions are inserted as text, never as HTML.

import { objectsScript } from './objects-script.ts';
import { samplesMax } from './request-samples.ts';

export const predictionStyle = `
#answers{list-style:none;padding:0}
#answers li{display:grid;grid-template-columns:160px minmax(0,36rem);gap:.25rem 1rem;padding:1rem 0;border-top:1px solid var(--rule)}
#answers h3,#answers .wide>*{grid-column:1/-1}
#answers canvas,#answers video{max-width:100%;max-height:70vh}
#answers td,#answers .concern{overflow-wrap:break-word}
#answers .concern{margin:0}
@media (max-width:600px){#answers li{grid-template-columns:96px minmax(0,1fr)}}`;

const requestsMax = 4;
const busyRetriesMax = 10;
const thumbnailPixels = 320;

export const predictionScript = `${objectsScript}
const byId = (id) => document.getElementById(id);
const [form, file, text, question, first, answers] = ['form', 'file', 'text', 'question', 'first', 'answers'].map(byId);

function element(tag, properties, ...children) {
  const made = Object.assign(document.createElement(tag), properties);
  made.append(...children);
  return made;
}

function shown(value) {
  if (typeof value === 'number') return String(Number(value.toPrecision(4)));
  if (value === null || typeof value !== 'object') return String(value);
  return JSON.stringify(value);
}

function rowsOf(found) {
  if (found.objects) return objectRows(found.objects);
  const { probabilities, ...others } = found;
  const momentRow = (one) => [one.start.toFixed(1) + ' to ' + one.end.toFixed(1) + ' s', one.class + ', ' + one.score.toFixed(2)];
  const rows = Object.entries(others).flatMap(([name, value]) => (name === 'moments' && value.length > 0 ? value.map(momentRow) : [[name, shown(value)]]));
  if (probabilities === null || typeof probabilities !== 'object') return rows;
  const sorted = Object.entries(probabilities).sort((a, b) => b[1] - a[1]).slice(0, 10);
  return [...rows, ...sorted.map(([name, value]) => [name, (100 * value).toFixed(1) + ' %'])];
}

function tableOf(found) {
  const rowOf = ([name, value]) => element('tr', {}, element('th', {}, name), element('td', {}, value));
  return element('table', {}, element('tbody', {}, ...rowsOf(found).map(rowOf)));
}

function problem(sentence, detail) {
  const details = detail ? [element('details', {}, element('summary', {}, 'Details'), detail)] : [];
  return element('div', { className: 'concern', role: 'alert' }, element('b', {}, 'No prediction. '), sentence, ...details);
}

const problems = {
  400: 'The model does not take this input.',
  413: "The file is larger than the server's limit.",
  422: 'The file is damaged, or is no ' + answers.dataset.noun + ' that the model can read.',
  503: 'The server is busy. Try again later.',
};

/** Sends one sample, and returns the elements of its answer. */
async function answerOf(body, type, retries = 0) {
  const response = await fetch('predict', { method: 'POST', body, headers: { 'content-type': type } }).catch(() => null);
  if (!response) return [problem('The server is not responding.')];
  if (response.status === 503 && retries < ${busyRetriesMax}) {
    await new Promise((resolve) => setTimeout(resolve, 1000));
    return answerOf(body, type, retries + 1);
  }
  const found = await response.json().catch(() => ({ error: 'status ' + response.status }));
  if (found.error !== undefined) return [problem(problems[response.status] ?? 'The server failed.', found.error)];
  return [...(found.objects ? await marked(body, found.objects) : []), tableOf(found)];
}

async function previewOf(chosen) {
  const missing = element('p', { className: 'note' }, 'no preview');
  if (text) return element('blockquote', {}, await chosen.slice(0, 1000).text());
  const image = await createImageBitmap(chosen, { resizeWidth: ${thumbnailPixels} }).catch(() => null);
  if (image) {
    const canvas = element('canvas', { width: image.width, height: image.height });
    canvas.getContext('2d').drawImage(image, 0, 0);
    return canvas;
  }
  if (!chosen.type.startsWith('video/')) return missing;
  const onerror = ({ target }) => target.replaceWith(missing);
  return element('video', { src: URL.createObjectURL(chosen), controls: true, muted: true, preload: 'metadata', onerror });
}

const waiting = [];
let running = 0;

async function runWaiting() {
  if (running >= ${requestsMax}) return;
  for (running++; waiting.length > 0; ) await waiting.shift()();
  running--;
}

/** Returns a row, whose parts \`fill\` sets when its turn comes. */
function rowFor(name, fill) {
  const [preview, answer] = [element('div', {}), element('div', {}, 'Waiting…')];
  const fail = () => answer.replaceChildren(problem('The browser cannot read it.'));
  waiting.push(() => fill(preview, answer).catch(fail));
  runWaiting();
  return element('li', {}, element('h3', {}, name), preview, answer);
}

function fileRow({ name, read }) {
  return rowFor(name, async (preview, answer) => {
    const chosen = await read();
    await chosen.slice(0, 1).arrayBuffer();
    preview.append(await previewOf(chosen));
    answer.replaceChildren(...(await answerOf(chosen, 'application/octet-stream')));
  });
}

function noteRow(name, sentence) {
  return element('li', { className: 'wide' }, element('h3', {}, name), problem(sentence));
}

function askFiles(files) {
  const rest = files.length - ${samplesMax};
  const left = rest > 0 ? [noteRow(rest + ' more files', 'The page takes ${samplesMax} files at once. Use thaw predict for more.')] : [];
  answers.prepend(...left, ...files.slice(0, ${samplesMax}).map(fileRow));
}

const named = (chosen) => ({ name: chosen.name, read: async () => chosen });

/** Lists the files of a dropped folder, without hidden ones. */
async function filesIn(entry) {
  if (entry.isFile) return [{ name: entry.fullPath.slice(1), read: () => new Promise((...settle) => entry.file(...settle)) }];
  const [reader, files] = [entry.createReader(), []];
  for (let page; (page = await new Promise((...settle) => reader.readEntries(...settle))).length > 0; )
    for (const one of page) if (!one.name.startsWith('.')) files.push(...(await filesIn(one)));
  return files.sort((a, b) => a.name.localeCompare(b.name, undefined, { numeric: true }));
}

async function droppedFiles(item) {
  const entry = item.webkitGetAsEntry();
  if (!entry?.isDirectory) return [named(item.getAsFile())];
  const files = await filesIn(entry).catch(() => []);
  if (files.length === 0) answers.prepend(noteRow(entry.name, 'The folder has no files that the browser can read.'));
  return files;
}

form.addEventListener('submit', (event) => {
  event.preventDefault();
  if (!text) return;
  const pair = first ? { text: first.value, text_pair: text.value } : { text: text.value };
  const asked = question ? { question: question.value, context: text.value } : pair;
  const fill = async (preview, answer) => {
    const answering = answerOf(JSON.stringify(asked), 'application/json');
    preview.append(element('blockquote', {}, asked.context ?? asked.text_pair ?? asked.text));
    answer.replaceChildren(...(await answering));
  };
  answers.prepend(rowFor((asked.question ?? asked.text).slice(0, 80), fill));
});
file?.addEventListener('change', () => {
  askFiles([...file.files].map(named));
  file.value = '';
});
document.addEventListener('dragover', (event) => event.preventDefault());
document.addEventListener('drop', async (event) => {
  const items = [...event.dataTransfer.items].filter(({ kind }) => kind === 'file');
  if (items.length === 0) return;
  event.preventDefault();
  const files = (await Promise.all(items.map(droppedFiles))).flat();
  if (!question && !first) askFiles(files);
  else if (files.length > 1) answers.prepend(noteRow(files.length + ' files', 'Drop one file, which fills in the text.'));
  else if (files.length === 1) text.value = await (await files[0].read()).text();
});
`;
