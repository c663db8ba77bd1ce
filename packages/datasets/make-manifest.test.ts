import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { test } from 'node:test';
import { DigestColumn } from '@thaw/common/data/columns.ts';
import { classesIn, packAnnotations } from '@thaw/common/labels/annotations.ts';
import { FileDigestColumn } from './digests/digest-files.ts';
import { type ManifestParts, makeManifest } from './make-manifest.ts';
import { type ListedSample, SampleList } from './sample-list.ts';

test('the dataset digest is the SHA-256 of the class names, keypoint definitions and sample list', () => {
  const ids = Array.from({ length: 1000 }, (_, i) => `${1000 + i}.png`);
  const listed = new SampleList(
    '/data',
    ids.map((id) => ({ id, file: `/data/${id}`, label: 'cat' })),
  );
  const files = new FileDigestColumn(new Float64Array(ids.length), new Uint8Array(32 * ids.length));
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

const box = (label: number, right = 1) =>
  packAnnotations({
    kind: 'boxes',
    width: 4,
    height: 4,
    boxes: [{ label, isIgnored: false, edges: [0, 0, right, 1] }],
  });
const lookedAt = (stamp: number, isOfServer: boolean) => ({
  bytes: Float64Array.of(Number.NaN, 7),
  stamps: new DigestColumn(Buffer.alloc(32, stamp), 32),
  isFromServer: isOfServer,
});

/** The manifest of two samples that are not listed in the order of their ids, with changes to the first one. */
function ofTwo(changes: Partial<ListedSample> = {}, parts: Partial<ManifestParts> = {}) {
  const listed = new SampleList('/data', [
    { id: 'b', file: '/data/in/b', label: '', timeRange: { start: 1, end: 2 }, offset: 5, regions: box(0), ...changes },
    { id: 'a', file: '/database/a', label: '', timeRange: { start: 3, end: 4 }, offset: 9, regions: box(1) },
  ]);
  listed.annotationClasses = ['dog', 'cat'];
  const files = new FileDigestColumn(Float64Array.of(6, 7), new Uint8Array(64).fill(1, 32));
  return makeManifest({
    listed,
    sets: ['test', 'test'],
    classes: ['cat', 'dog'],
    labelOf: () => 0,
    files,
    root: '/data',
    ...parts,
  });
}

test('the dataset manifest lists all sample attributes in the order of the sample ids', () => {
  const { paths, byteLengths, contents = [], timeRanges = [], offsets = [], regions = [] } = ofTwo().sets.test;
  assert.deepEqual(
    [paths, byteLengths, timeRanges, offsets, contents].map((column) => [...column].join()),
    ['../database/a,in/b', '7,6', '3000,4000,1000,2000', '9,5', `${'01'.repeat(16)},${'00'.repeat(16)}`],
  );
  assert.deepEqual(
    Array.from(regions, (one) => [...classesIn(one)]),
    [[0], [1]],
  );
  assert.deepEqual(ofTwo({}, { files: lookedAt(1, true) }).sets.test.byteLengths, [], 'one of them is not known');
});

test('the dataset digest depends on time ranges, annotations and the versions of remote files', () => {
  const all = [
    ...[{}, { timeRange: { start: 0, end: 2 } }, { timeRange: { start: 1, end: 3 } }].map((changes) => ofTwo(changes)),
    ...[box(1), box(0, 2)].map((regions) => ofTwo({ regions })),
    ...[1, 2].map((stamp) => ofTwo({}, { files: lookedAt(stamp, true) })),
  ];
  assert.equal(new Set(all.map(({ digest }) => digest)).size, all.length);
});

test('the dataset digest ignores the modification times of local files', () => {
  const [one, other] = [1, 2].map((stamp) => ofTwo({}, { files: lookedAt(stamp, false) }).digest);
  assert.equal(one, other);
});
