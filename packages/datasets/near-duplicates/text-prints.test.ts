import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { splitNames } from '@thaw/common/data/manifest.ts';
import type { TrainedSamples } from '@thaw/common/data/trained-samples.ts';
import { keyedStream } from '@thaw/common/random/stream.ts';
import { resolveSplit } from '@thaw/job/resolve.ts';
import { modalityOf } from '@thaw/tasks/tasks.ts';
import { folderWith } from '../../../test/support/fixtures/temporary-folder.ts';
import { indexDataset } from '../index-dataset.ts';
import { similarTexts, textPrint } from './text-prints.ts';

const range = (length: number) => Array.from({ length }, (_, i) => i);

function aText(number: number, words = 60): string {
  const stream = keyedStream(number, 'example', 'text');
  return Array.from({ length: words }, () => `w${stream.below(5000)}`).join(' ');
}

const edited = (text: string): string => `RT: ${text.toUpperCase().replaceAll(' ', '\r\n')} thanks`;
const pairsIn = (texts: readonly string[]) =>
  new Set(similarTexts(Uint32Array.from(texts.flatMap((text) => [...textPrint(text)]))).map(String));

test('edited texts are near-duplicates, and texts that share only a half are not', () => {
  const texts = range(100).map((i) => aText(i));
  const halves = texts.map((text, i) => `${text.split(' ').slice(0, 30).join(' ')} ${aText(100 + i, 30)}`);
  assert.deepEqual(pairsIn([...texts, ...texts.map(edited)]), new Set(range(100).map((i) => `${i},${100 + i}`)));
  assert.deepEqual(pairsIn([...texts, ...halves]), new Set());
});

test('a long shared prompt relates no texts, in a small dataset or a large one', () => {
  for (const count of [8, 500])
    assert.equal(pairsIn(range(count).map((i) => `${aText(-1, 400)} ${aText(i, 12)}`)).size, 0);
});

test('short texts match only if they differ in case or spacing, and empty ones never', () => {
  const texts = ['What is 2+3?', 'what is 2 + 3 ?', 'What is 2-3?', '', ' '];
  assert.deepEqual(pairsIn(texts), new Set(['0,1']));
});

test('texts in a script without spaces are compared by their letters', () => {
  const [one = '', other = ''] = [1, 2].map((seed) =>
    aText(seed).replace(/w(\d+) ?/g, (_, code) => String.fromCharCode(0x4e00 + Number(code))),
  );
  assert.deepEqual(pairsIn([one, other, one.slice(2)]), new Set(['0,2']));
});

/** Indexes a table whose IDs begin with the number of the original text. */
async function indexed(context: TestContext, rows: readonly object[], seen?: TrainedSamples, split = {}) {
  const folder = await folderWith(context, { 'all.jsonl': rows.map((row) => JSON.stringify(row)).join('\n') });
  const spec = { source: 'file:all.jsonl', split: resolveSplit(split), of: modalityOf('textClassification'), seen };
  const data = await indexDataset(spec, { baseDirectory: folder, cacheDirectory: `${folder}/cache` });
  const [train = [], ...others] = splitNames.map((set) =>
    Array.from(data.manifest.sets[set].ids, (id) => Number.parseInt(id, 10)),
  );
  return { ...data, train, heldOut: others.flat(), leaked: others.flat().filter((id) => train.includes(id)) };
}

const original = (i: number) => ({ id: `${i}a`, text: aText(i), label: 'ab'[i % 2] });
const copy = (i: number) => ({ ...original(i), id: `${i}b`, text: edited(aText(i)) });

test('near-duplicate texts stay in one split', async (context) => {
  const { leaked, heldOut } = await indexed(context, [...range(100).map(original), ...range(100).map(copy)]);
  assert.deepEqual([leaked, heldOut.length], [[], 40]);
});

test("a dataset's own test set stays whole without the training texts that it repeats, unless it is official", async (context) => {
  const rows = [
    ...range(100).map((i) => ({ ...original(i), split: i < 90 ? 'train' : 'validation' })),
    ...[0, 1, 2, 200, 201].map((i) => ({ ...copy(i), split: 'test' })),
  ];
  const { train, leaked, heldOut } = await indexed(context, rows);
  assert.deepEqual([train.length, leaked, heldOut.length], [87, [], 15]);
  assert.equal((await indexed(context, rows, undefined, { official: true })).reading.leaked, 3);
});

test('a continued job holds out no edited copy of a text that any earlier model trained on', async (context) => {
  const first = await indexed(context, range(100).map(original));
  const second = await indexed(
    context,
    range(100).map((i) => original(100 + i)),
    first.trainedSamples,
  );
  const { heldOut } = await indexed(context, range(100).map(copy), second.trainedSamples);
  assert.deepEqual([heldOut.length, heldOut.filter((id) => first.train.includes(id))], [20, []]);
});
