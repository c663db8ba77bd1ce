// Runs the scripts of the served pages without a browser. Their functions are called as the page does it.

import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { test } from 'node:test';
import { createContext, runInContext } from 'node:vm';
import { encodeCocoRle } from '@thaw/common/labels/coco-rle.ts';
import type { TaskName } from '@thaw/common/task-names.ts';
import { servingPage } from './serving-page.ts';

interface Field {
  value: string;
  textContent: string;
  listeners: Record<string, (event: object) => void>;
}

/** The functions of a page's script, with the page's elements by their ids. */
function scriptOf(task: TaskName, more: object = {}, hasPairs = false) {
  const { html } = servingPage({ name: 'digits', task, preprocessing: { hasPairs } });
  const ids = [...html.matchAll(/ id="(\w+)"/g)].map(([, id = '']) => id);
  const field = (): Field => {
    const listeners: Field['listeners'] = {};
    const addEventListener = (name: string, listener: () => void) => Object.assign(listeners, { [name]: listener });
    const adding = { append: () => undefined, prepend: () => undefined };
    return { value: '', textContent: '', dataset: {}, listeners, addEventListener, ...adding } as Field;
  };
  const fields = new Map(ids.map((id) => [id, field()]));
  const document = {
    getElementById: (id: string) => fields.get(id) ?? null,
    addEventListener: () => undefined,
    createElement: field,
  };
  const context = createContext({ document, ...more });
  runInContext(/<script>(.*)<\/script>/s.exec(html)?.[1] ?? '', context);
  return { fields, call: context as Readonly<Record<string, (...values: readonly unknown[]) => unknown>> };
}

test('the demo page shows the ten most probable classes of a prediction', () => {
  const { call } = scriptOf('imageClassification');
  const probabilities = Object.fromEntries(Array.from({ length: 12 }, (_, i) => [`c${i}`, i / 100]));
  const rows = call.rowsOf?.({ class: 'c11', score: 0.123456, probabilities }) as (readonly string[])[];
  assert.deepEqual(
    [rows.length, ...rows.slice(0, 3).map((row) => [...row])],
    [12, ['class', 'c11'], ['score', '0.1235'], ['c11', '11.0 %']],
  );
  assert.deepEqual([call.shown?.(null), call.shown?.([1, 2]), call.shown?.(3)], ['null', '[1,2]', '3']);
});

test('the demo page numbers detected objects and draws their RLE masks', () => {
  const { call } = scriptOf('imageClassification');
  assert.equal(JSON.stringify(call.rowsOf?.({ objects: [{ class: 'cat', score: 0.5 }] })), '[["1 cat","50.0 %"]]');
  const filled: number[][] = [];
  const mask = { size: [40, 4], counts: encodeCocoRle([38, 45, 50, 2, 25]) };
  call.fillMask?.({ fillRect: (...place: number[]) => filled.push(place) }, mask);
  assert.deepEqual(filled, [
    [0, 38, 1, 2],
    [1, 0, 1, 40],
    [2, 0, 1, 3],
    [3, 13, 1, 2],
  ]);
});

test('the demo page appends a streamed completion to the prompt', async () => {
  const events = ['data: {"text":"one "}\n\ndata: {"te', 'xt":"two"}\n\n', 'data: {"tokens":2,"seconds":0.5}\n\n'];
  const reader = { read: async () => ({ done: events.length === 0, value: events.shift() }) };
  const response = { body: { pipeThrough: () => ({ getReader: () => reader }) } };
  const TextDecoderStream = class {};
  const { call, fields } = scriptOf('languageModeling', { TextDecoderStream });
  (fields.get('text') as Field).value = 'Begun: ';
  await call.readEvents?.(response, call.take);
  assert.equal(fields.get('text')?.value, 'Begun: one two');
  assert.equal(fields.get('said')?.textContent, '2 tokens in 0.5 s');
  call.take?.({ error: 'the model is gone' });
  assert.equal(fields.get('said')?.textContent, 'the model is gone');
});

test("the demo page shows the input fields that the model's task needs", () => {
  const writing = ['text', 'tokens', 'temperature', 'seed', 'button', 'said'];
  for (const [task, hasPairs, ids, words] of [
    ['imageClassification', false, ['file', 'answers'], /own image\..*Drop your image/s],
    ['textClassification', false, ['text', 'answers'], />Text</],
    ['textClassification', true, ['first', 'text', 'answers'], />First text<.*>Second text</s],
    ['questionAnswering', false, ['question', 'text', 'answers'], />Question<.*>Text</s],
    ['languageModeling', false, writing, />Enter a prompt.*>Prompt<.*>Generate</s],
  ] as const) {
    const { html } = servingPage({ name: 'digits', task, preprocessing: { hasPairs } });
    assert.deepEqual(
      [...html.matchAll(/ id="(\w+)"/g)].map(([, id]) => id),
      ['form', ...ids],
    );
    assert.match(html, words);
  }
});

test("the demo page's Content-Security-Policy allows its inline style and script", () => {
  const { html, policy } = servingPage({ name: 'digits', task: 'objectDetection' });
  assert.match(html, /<title>digits<\/title>.*#answers\{/s);
  for (const part of ['style', 'script']) {
    const [, text = ''] = new RegExp(`<${part}>(.*)</${part}>`, 's').exec(html) ?? [];
    assert.ok(policy.includes(`${part}-src 'sha256-${createHash('sha256').update(text).digest('base64')}'`), part);
  }
});

test('the demo page sends the field names that its endpoint expects', () => {
  const typed = { first: 'One.', question: 'Who?', text: 'Two.', tokens: '7', temperature: '0.5', seed: '3' };
  for (const [task, hasPairs, ...expected] of [
    ['textClassification', false, 'predict', { text: 'Two.' }],
    ['textClassification', true, 'predict', { text: 'One.', text_pair: 'Two.' }],
    ['questionAnswering', false, 'predict', { question: 'Who?', context: 'Two.' }],
    ['languageModeling', false, 'generate', { text: 'Two.', tokens: 7, temperature: 0.5, seed: 3, stream: true }],
  ] as const) {
    const sent: unknown[] = [];
    const fetch = (url: string, { body }: { body: string }) => new Promise(() => sent.push(url, JSON.parse(body)));
    const { fields } = scriptOf(task, { fetch, AbortController }, hasPairs);
    for (const [id, value] of Object.entries(typed)) Object.assign(fields.get(id) ?? {}, { value });
    fields.get('form')?.listeners.submit?.({ preventDefault: () => undefined });
    assert.deepEqual(sent, expected);
  }
});
