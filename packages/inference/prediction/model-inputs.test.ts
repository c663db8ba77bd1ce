import assert from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import path from 'node:path';
import { type TestContext, test } from 'node:test';
import type { ContextWindow } from '@thaw/common/labels/label.ts';
import { textModality } from '@thaw/tasks/modalities/texts/texts.ts';
import { questionAnswering } from '@thaw/tasks/objectives/question-answering/question-answering.ts';
import { temporaryFolder } from '../../../test/support/fixtures/temporary-folder.ts';
import { writeTinyQuestions } from '../../../test/support/fixtures/tiny-texts.ts';
import { listQuestions, type QuestionOptions } from '../inputs/list-questions.ts';
import type { TrainedModel } from '../model/open-trained-model.ts';
import type { Inference } from '../process/inference-process.ts';
import { computeOutputs, type ModelInputs, prepareInputs } from './model-inputs.ts';

const tokens = 48;
const graph = { layers: [], outputs: [] } as unknown as TrainedModel['graph'];

/** Inputs of a model whose tokens are bytes. `files` maps file names to texts. */
async function ask(
  context: TestContext,
  files: Readonly<Record<string, string>>,
  asking: QuestionOptions,
): Promise<ModelInputs> {
  const folder = await temporaryFolder(context);
  await writeTinyQuestions(folder);
  const given = Object.keys(files).map((name) => ({ name, file: path.join(folder, name) }));
  for (const { name, file } of given) await writeFile(file, files[name] as string);
  const place = { cwd: folder, cacheDirectory: folder, of: textModality };
  const { files: listed } = await listQuestions(given, asking, place);
  const [tokenizer, config] = ['tokenizer.json', 'tokenizer_config.json'].map((name) =>
    path.join(folder, 'asked', name),
  );
  const preprocessing = { tokens, questions: { mayLack: false }, tokenizer: { tokenizer, config } };
  return prepareInputs(listed, { task: 'questionAnswering', graph, preprocessing } as unknown as TrainedModel, folder);
}

/** Returns the outputs of a model that is confident about this word. */
function sureOf(word: string, windows: readonly ContextWindow[]): Float32Array {
  const outputs = new Float32Array(2 * tokens * windows.length).fill(-9);
  for (const [row, { text, words }] of windows.entries()) {
    const found = words.find(({ start, end }) => text.slice(start, end) === word);
    if (!found) continue;
    outputs[2 * (row * tokens + found.token)] = 9;
    outputs[2 * (row * tokens + found.token + found.tokens - 1) + 1] = 9;
  }
  return outputs;
}

test('question answering returns character offsets into the original text, even with CRLF line endings', async (t) => {
  const text = 'He came.\r\n\r\nHe was old then,\rand 🙂 he saw them all.\r\nAda was 68 and no more.\n';
  const question = 'How old was she?';
  for (const [files, asking] of [
    [{}, { question, context: text }],
    [{ 'a.txt': text }, { question }],
    [{ 'a.jsonl': JSON.stringify({ question, context: text }) }, {}],
  ] as const) {
    const { samples } = await ask(t, files, asking);
    const windows = samples[0]?.windows ?? [];
    assert.ok(windows.length > 1, `${windows.length} windows`);
    const { fields } = questionAnswering.predictions.format('a', sureOf('68', windows), [], { windows } as never);
    const { answer, start, end } = fields as { answer: string; start: number; end: number };
    assert.equal(answer, '68');
    assert.equal([...text].slice(start, end).join(''), '68', JSON.stringify(Object.keys(files)));
  }
});

test('thaw predict reports a blank --context as unusable input for question answering', async (t) => {
  const { samples, unreadable } = await ask(t, {}, { question: 'Who?', context: ' ' });
  assert.deepEqual(samples, []);
  assert.match(unreadable.map(({ name, reason }) => `${name} ${reason}`).join('\n'), /^--context .*without a context$/);
});

test('a file of questions is recognized by its extension, ignoring case', async (t) => {
  const { samples } = await ask(t, { 'A.CSV': 'question,context\nWho?,Ada came.\n' }, {});
  assert.deepEqual(
    samples.map(({ windows }) => windows?.map(({ question, text }) => [question, text])),
    [[['Who?', 'Ada came.']]],
  );
});

test("the outputs for a sample's several sequences are concatenated, even across inference batches", async () => {
  const samples = [['1'], ['2', '3'], ['torn', '4'], ['5']].map((rows) => ({ name: '', file: '', rows }));
  const predict: Inference['predict'] = async (rows, _isSoon, onProgress) => {
    if (rows[0] === '1') onProgress?.({ kind: 'progress', phase: 'features', done: 1, total: 9 });
    return rows.map((row) =>
      row === 'torn'
        ? { kind: 'unreadable', reason: 'is torn' }
        : { kind: 'predicted', outputs: Float32Array.of(+row, -row) },
    );
  };
  const [told, answers]: [string[], string[]] = [[], []];
  const onProgress = (done: number, total: number): void => void told.push(`${done} of ${total}`);
  for await (const { outputs, reason } of computeOutputs(samples, { predict }, onProgress, 2))
    answers.push(outputs?.join() ?? reason);
  assert.deepEqual(answers, ['1,-1', '2,-2,3,-3', 'is torn', '5,-5']);
  assert.deepEqual(told, ['1 of 9', '2 of 6', '4 of 6']);
});

test('text samples reach the inference process as references to a file or to a part of a file', async () => {
  const piece = { offset: 4, bytes: 3 };
  const files = [
    { name: 'a', file: '/a' },
    { name: 'b', file: '/b', piece },
  ];
  const { samples } = await prepareInputs(files, { task: 'textClassification' } as TrainedModel, '/');
  assert.deepEqual(
    samples.map(({ rows }) => rows),
    [['/a'], [{ file: '/b', ...piece }]],
  );
});

test("question answering splits a context that exceeds the model's input length into several windows", async (t) => {
  const { samples } = await ask(t, { 'a.txt': 'so far, '.repeat(8), 'b.txt': 'Ada came.' }, { question: 'Who?' });
  assert.deepEqual(
    samples.map(({ name, rows }) => [name, rows.length > 1]),
    [
      ['a.txt', true],
      ['b.txt', false],
    ],
  );
  for (const { rows, windows } of samples) assert.equal(rows.length, windows?.length);
  const rows = samples.flatMap((one) => one.rows) as { file: string }[];
  assert.deepEqual(
    rows,
    rows.map((_, row) => ({ file: rows[0]?.file, offset: 4 * tokens * row, bytes: 4 * tokens })),
  );
});

test('question answering recognizes JSON input that has no file extension', async (t) => {
  await assert.rejects(ask(t, { 'a.txt': 'Ada came.' }, {}), { message: /^a\.txt: .*without a question; / });
  assert.equal((await ask(t, { stdin: '{"question": "Who?", "context": "Ada came."}' }, {})).samples.length, 1);
});

test('a prediction includes token counts only if the input text was truncated', async () => {
  const cut = { tokens: 64, read: 48 };
  const whole = { kind: 'predicted', outputs: Float32Array.of(1) } as const;
  const samples = ['long', 'short'].map((name) => ({ name, file: name, rows: [name] }));
  const cuts: unknown[] = [];
  for await (const one of computeOutputs(samples, { predict: async () => [{ ...whole, cut }, whole] }, () => undefined))
    cuts.push(one.cut);
  assert.deepEqual(cuts, [cut, undefined]);
});

test('a GPU gets up to four concurrent prediction requests, and a CPU gets one', async () => {
  const samples = Array.from({ length: 12 }, (_, index) => ({ name: '', file: '', rows: [String(index)] }));
  for (const [device, expected] of [
    ['GPU', 4],
    ['CPU', 1],
  ] as const) {
    let [open, openMax] = [0, 0];
    const predict: Inference['predict'] = async (rows) => {
      openMax = Math.max(openMax, ++open);
      await new Promise(setImmediate);
      open -= 1;
      return rows.map((row) => ({ kind: 'predicted', outputs: Float32Array.of(Number(row)) }));
    };
    const inference = { predict, engineClass: { device } as Inference['engineClass'] };
    const found: unknown[] = [];
    for await (const { outputs } of computeOutputs(samples, inference, () => undefined, 2)) found.push(outputs?.[0]);
    assert.deepEqual([found, openMax], [[...samples.keys()], expected]);
  }
});
