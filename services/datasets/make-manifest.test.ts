import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { test } from 'node:test';
import { FactColumn } from './digests/digest-files.ts';
import { makeManifest } from './make-manifest.ts';
import { SampleList } from './sample-list.ts';

test('the digest is that of the classes, the points, and each sample once, however many there are', () => {
  const ids = Array.from({ length: 1000 }, (_, i) => `${1000 + i}.png`);
  const listed = new SampleList(
    '/data',
    ids.map((id) => ({ id, file: `/data/${id}`, label: 'cat' })),
  );
  const files = new FactColumn(new Float64Array(ids.length), new Uint8Array(32 * ids.length));
  const parts = {
    listed,
    sets: ids.map(() => 'train' as const),
    classes: ['cat'],
    labelOf: () => 0,
    files,
    root: '/data',
  };
  const rows = ids.map((id) => JSON.stringify([id, 'cat', 'train', '0'.repeat(64)])).join('');
  const digestWith = (head: unknown) =>
    `sha256:${createHash('sha256')
      .update(JSON.stringify(head) + rows)
      .digest('hex')}`;
  assert.equal(makeManifest(parts).digest, digestWith(['cat']));
  listed.skeleton = { names: ['nose'], mirrored: [0], sigmas: [0.05], links: [] };
  const { digest, skeleton } = makeManifest(parts);
  assert.deepEqual([digest, skeleton], [digestWith([['cat'], listed.skeleton]), listed.skeleton]);
});
