import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { test } from 'node:test';
import { DigestColumn } from '@thaw/common/data/columns.ts';
import { packRegions } from '@thaw/common/data/regions.ts';
import { FactColumn } from './digests/digest-files.ts';
import { type ManifestParts, makeManifest } from './make-manifest.ts';
import { type ListedSample, SampleList } from './sample-list.ts';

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

/** The manifest of one training sample. */
function manifestOf(sample: Partial<ListedSample>, parts: Partial<ManifestParts> = {}) {
  const listed = new SampleList('/data', [{ id: 'a', file: '/data/a', label: 'cat', ...sample }]);
  if (sample.regions) listed.regionNames = ['cat'];
  const files = new FactColumn(Float64Array.of(1), new Uint8Array(32));
  return makeManifest({ listed, sets: ['train'], classes: ['cat'], labelOf: () => 0, files, root: '/data', ...parts });
}

test('the digest follows both ends of a stretch, and the places of labels', () => {
  const boxTo = (right: number) => {
    const boxes = [{ label: 0, edges: [0, 0, right, 1], isIgnored: false }] as const;
    return { regions: packRegions({ kind: 'boxes', width: 9, height: 9, boxes }) };
  };
  const stretches = [
    { start: 0, end: 2 },
    { start: 1, end: 2 },
    { start: 0, end: 3 },
  ].map((stretch) => ({ stretch }));
  const samples = [{}, ...stretches, boxTo(1), boxTo(2)];
  assert.equal(new Set(samples.map((sample) => manifestOf(sample).digest)).size, samples.length);
});

test('the digest follows what a server says of a file, and not the time that a disk says', () => {
  const isFollowed = (isOfServer: boolean): boolean => {
    const [one, other] = [1, 2].map((look) => {
      const files = { bytes: Float64Array.of(1), looks: new DigestColumn(Buffer.alloc(16, look), 32), isOfServer };
      return manifestOf({}, { files }).digest;
    });
    return one !== other;
  };
  assert.deepEqual([isFollowed(true), isFollowed(false)], [true, false]);
});

test('a file outside of the root has a path that leads there', () => {
  const paths = ['/data/in/a', '/data2/a', '/a'].map((file) => manifestOf({ file }).sets.train.paths.at(0));
  assert.deepEqual(paths, ['in/a', '../data2/a', '../a']);
});
