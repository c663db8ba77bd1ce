import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import path from 'node:path';
import { after, it, type TestContext } from 'node:test';
import { openTrainedModel } from '@thaw/inference/model/open-trained-model.ts';
import type { Piece } from '@thaw/inference/process/messages.ts';
import { openPredictionQueue } from '@thaw/inference/serving/prediction-queue.ts';
import { temporaryFolder, writeFiles } from '../../test/support/fixtures/temporary-folder.ts';
import { capturedWorld } from '../testing/captured-world.ts';
import { scriptedModels } from '../testing/scripted-processes.ts';
import { writeTextResult } from '../testing/text-results.ts';
import { embedCommand } from './embed.ts';
import { labelCommand } from './label.ts';
import { checkCommand } from './model-check.ts';
import { predictCommand } from './predict.ts';

const cwd = await temporaryFolder({ after });
const { out } = await writeTextResult(cwd, 'questions');

/** A model with byte tokens that confidently predicts the digit in each sequence as the answer. */
function findsDigits(context: TestContext): void {
  const predicted = async ({ file, offset, bytes }: Piece & { file: string }) => {
    const row = new Int32Array(Uint8Array.from((await readFile(file)).subarray(offset, offset + bytes)).buffer);
    const logitAt = (place: number): number => (/\d/.test(String.fromCharCode(row[place] ?? 0)) ? 9 : -9);
    // A word starts with the space before it.
    const outputs = [...row.keys()].flatMap((place) => [logitAt(place + 1), logitAt(place)]);
    return { kind: 'predicted', outputs: Float32Array.from(outputs) } as const;
  };
  scriptedModels(context, {
    predict: async ({ samples }) => ({ predictions: await Promise.all(samples.map((one) => predicted(one as never))) }),
  });
}

async function run(command: typeof predictCommand, args: readonly string[], stdin = '') {
  const world = capturedWorld({ cwd, cacheDirectory: path.join(cwd, 'cache'), stdin });
  await command(world).parseAsync(['out', ...args, '--engine', 'cpu'], { from: 'user' });
  return world;
}

const answersIn = (text: string): string[] =>
  text
    .trimEnd()
    .split('\n')
    .map((line) => JSON.parse(line))
    .filter(({ error }) => error === undefined)
    .map(({ file, answer, start }) => `${file} ${answer} at ${start}`);

it("thaw predict finds the answer to a question even at the end of a text longer than the model's input", async (context) => {
  findsDigits(context);
  await writeFiles(cwd, {
    'long.txt': `${'so far, '.repeat(10)}7 came`,
    'bytes.txt': Uint8Array.of(0xff, 0, 1, 0xfe, 2),
  });
  const args = ['long.txt', 'bytes.txt', '-', '--question', 'Many?', '--context', 'All 3 came', '--json'];
  const world = await run(predictCommand, args, 'Only 1');
  assert.deepEqual(answersIn(world.stdoutText()), ['--context 3 at 4', 'long.txt 7 at 80', '- 1 at 5']);
  assert.match(world.stderrText(), /^bytes\.txt cannot be read: .*\n1 of 4 could not be read\n$/);
});

it('thaw predict highlights the answer span within its context', async (context) => {
  findsDigits(context);
  const world = await run(predictCommand, ['--question', 'Many?', '--context', 'All 3 came']);
  assert.match(world.stdoutText(), /^Many\?\n {2}3 {2}.* %\n {2}All \[3\] came\n$/);
});

it('thaw predict reads JSONL questions from a file or from stdin', async (context) => {
  findsDigits(context);
  const list = JSON.stringify({ question: 'Many?', context: 'All 3 came' });
  await writeFiles(cwd, { 'asked.jsonl': list });
  const world = await run(predictCommand, ['asked.jsonl', 'gone.jsonl', '-', '--json'], list);
  assert.deepEqual(
    answersIn(world.stdoutText()).map((line) => line.replace(/^\S+ /, '')),
    ['3 at 4', '3 at 4'],
  );
  assert.equal(world.stderrText(), 'gone.jsonl does not exist\n1 of 3 could not be read\n');
});

it('queued questions are answered in order, and a question with an empty context gets an error', async (context) => {
  findsDigits(context);
  const result = await openTrainedModel(out);
  const queue = await openPredictionQueue({ result, engine: 'cpu', env: {}, processes: 1, onLost: () => undefined });
  context.after(() => queue.close());
  const asking = queue.submit(
    ['All 3 came', ' ', 'Only 1'].map((text) => ({ name: 'a', bytes: Buffer.from(`Many?\n${text}`) })),
  );
  assert.equal(queue.waiting(), 3);
  const answers = (await asking).map((one) => ('answer' in one ? one.answer : one.error));
  assert.match(answers.join('\n'), /^3\n.*without a context\n1$/);
  assert.deepEqual([queue.waiting(), queue.unhealthy()], [0, null]);
});

for (const [what, command, args, message] of [
  ['--context without --question', predictCommand, ['--context', 'All'], /^--context: .*--question/],
  ['stdin without a question', predictCommand, ['-'], /^-: .*--question/],
  [
    'thaw label',
    labelCommand,
    ['a.txt', '--to', 'new'],
    /questionAnswering; .*`thaw predict out FILE… --csv predictions\.csv`/,
  ],
  ['thaw embed', embedCommand, ['a.txt', '--out', 'a.npy'], /^out: .*questionAnswering; .*predicts labels/],
  [
    '--set overrides in thaw embed',
    embedCommand,
    ['a.txt', '--out', 'a.npy', '--set', 'model.cut=a'],
    /^--set model\.cut=a: .*trained model/,
  ],
  ['thaw model check', checkCommand, [], /^out: .*questionAnswering, .*languageModeling/],
] as const) {
  it(`a question answering model rejects ${what}`, () => assert.rejects(run(command, args, 'All 3 came'), { message }));
}
