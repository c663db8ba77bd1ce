// A trained model on texts of several sequence lengths: below the 16 of training, above it, and the maximum of 48.

import assert from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import path from 'node:path';
import { after, before, test } from 'node:test';
import { fixedPointScale } from '@thaw/common/wire/frames/announcement.ts';
import { totalOf } from '@thaw/tasks/evaluation/sparse-counts.ts';
import { tinyTextModel } from '@thaw/training/testing/prepared-tiny-job.ts';
import { temporaryFolder, writeFiles } from '../../../test/support/fixtures/temporary-folder.ts';
import { skipWithoutTensorflow } from '../../../test/support/tensorflow.ts';
import type { Notice, Prediction } from './messages.ts';
import { type ModelRunner, openModel } from './model-runner.ts';

const skip = await skipWithoutTensorflow();
const texts = ['short', 'a text of middle length', 'x'.repeat(60), 'brief', 'x'.repeat(48)];
const samples = texts.map((text) => Buffer.from(text));
const folder = await temporaryFolder({ after });
let runner: ModelRunner;

before(async () => {
  if (!skip) runner = await openModel({ ...(await tinyTextModel(folder)), engine: 'tensorflow' });
});

const outputsOf = (found: Prediction | undefined): number[] => (found?.kind === 'predicted' ? [...found.outputs] : []);

test('a text gets the same prediction in a batch as alone, and an overlong text is truncated', { skip }, async () => {
  const found = await runner.predict(samples);
  for (const [i, sample] of samples.entries()) assert.deepEqual([found[i]], await runner.predict([sample]), texts[i]);
  assert.deepEqual(found[2], { ...found[4], cut: { tokens: 60, read: 48 } });
  assert.equal(new Set(found.map((one) => outputsOf(one).join())).size, 4);
});

test('predictions stay the same within 1e-5 when the batch size is tuned for low latency', { skip }, async () => {
  const many = [...samples, ...Array.from({ length: 8 }, (_, i) => Buffer.from(`text ${i}`))];
  const expected = (await runner.predict(many)).flatMap(outputsOf);
  assert.ok([32, 8, 1].includes(await runner.prepare()));
  const found = (await runner.predict(many, true)).flatMap(outputsOf);
  assert.equal(found.length, 2 * many.length);
  for (const [i, p] of found.entries()) assert.ok(Math.abs(p - (expected[i] as number)) < 1e-5, `output ${i}`);
});

test('the evaluation loss on texts of different lengths matches the loss computed from the predictions', {
  skip,
}, async () => {
  const file = path.join(folder, 'all texts');
  await writeFile(file, texts.join(''));
  const pieces = texts.map(({ length }, i) => ({ offset: texts.slice(0, i).join('').length, bytes: length }));
  const labels = [0, 1, 1, 1, 0];
  const notices: Notice[] = [];
  const labelled = { ids: texts, files: texts.map(() => file), labels, pieces };
  const { parts, counts } = await runner.evaluate(labelled, (notice) => notices.push(notice));
  assert.equal(totalOf(counts.positiveScores ?? assert.fail('no scores')), texts.length);
  assert.deepEqual(
    parts.map(({ count }) => count),
    [2, 1, 2],
  );
  const losses = (await runner.predict(samples)).map((one, i) => -Math.log(outputsOf(one)[labels[i] ?? 0] as number));
  const expected = losses.reduce((sum, loss) => sum + loss);
  const found = parts.reduce((sum, { sums }) => sum + (sums.loss ?? 0), 0) / fixedPointScale;
  assert.ok(Math.abs(found - expected) < 1e-4, `${found}; expected ${expected}`);
  assert.deepEqual(
    notices.filter(({ kind }) => kind !== 'progress'),
    [{ kind: 'textsCut', texts: 1, of: 5, read: 48 }],
  );
});

test('evaluation reports an empty text as a bad sample', { skip }, async () => {
  await writeFiles(folder, { empty: '', short: 'short' });
  const ids = ['empty', 'short'];
  const notices: Notice[] = [];
  const labelled = { ids, files: ids.map((id) => path.join(folder, id)), labels: [0, 1] };
  const { parts } = await runner.evaluate(labelled, (notice) => notices.push(notice));
  assert.deepEqual(
    parts.map(({ count, badSamples }) => [count, badSamples]),
    [
      [0, 1],
      [1, 0],
    ],
  );
  assert.deepEqual(
    notices.filter(({ kind }) => kind !== 'progress'),
    [{ kind: 'badSample', id: 'empty', reason: 'the text is empty' }],
  );
});
