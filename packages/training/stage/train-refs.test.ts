import assert from 'node:assert/strict';
import { test } from 'node:test';
import { distinctViews } from '@thaw/job/duplicate-views.ts';
import { rowsNewIn, trainRefs } from './train-refs.ts';

const ids = Array.from({ length: 40 }, (_, i) => `${i}.png`);
const rows = Uint32Array.from(ids.keys());

function aJob(augment: readonly object[]) {
  const job = { task: 'imageClassification', data: { augment, views: 8 }, train: { seed: 3 } };
  return { job, manifest: { sets: { train: { ids } } } } as unknown as Parameters<typeof trainRefs>[0];
}

const flipped = [{ kind: 'flip', axis: 'horizontal' }];

test('with flips as the only augmentation, at most two versions of each sample need to be cached', () => {
  const data = aJob(flipped);
  const [refsOf, newIn] = [trainRefs(data), rowsNewIn(data)];
  const named = new Set<string>();
  const fresh = new Set<string>();
  for (let view = 0; view < 8; view++) {
    for (const { index, view: first } of refsOf(rows, view)) named.add(`${index}/${first}`);
    for (const index of newIn(rows, view)) fresh.add(`${index}/${view}`);
  }
  assert.deepEqual([...named].sort(), [...fresh].sort());
  // Eight views of forty samples: all but a few of them have both outcomes.
  assert.ok(named.size > 70 && named.size <= 80, `${named.size}`);
  assert.equal(distinctViews(data.job), 2);
});

test('with random brightness augmentation, each augmented copy of a sample needs its own features', () => {
  const data = aJob([...flipped, { kind: 'brightness', amount: 0.1 }]);
  assert.deepEqual(
    trainRefs(data)(rows.subarray(0, 2), 5),
    [0, 1].map((index) => ({ set: 'train', index, view: 5 })),
  );
  assert.equal(rowsNewIn(data)(rows, 5).length, 40);
  assert.equal(distinctViews(data.job), 8);
});
