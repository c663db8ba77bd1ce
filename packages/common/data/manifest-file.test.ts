import assert from 'node:assert/strict';
import { test } from 'node:test';
import { PieceList } from './columns.ts';
import { digestOf } from './digest.ts';
import type { DataManifest, SampleColumns } from './manifest.ts';
import { columnsOf, fileIdentityOf, fileNameOf, identityOf, timeRangeMilliseconds, timeRangeOf } from './manifest.ts';
import { readManifest, writeManifest } from './manifest-file.ts';

const listed = { ids: ['a', 'bé'], paths: ['x/a.png', '/b.png'], labels: [1, 0], byteLengths: [2 ** 33, 5] };
const contents = ['00112233445566778899aabbccddeeff', 'ffeeddccbbaa99887766554433221100'];
const ids = ['c/1.png'];
const onlyNamed: SampleColumns = { ids, paths: ids, labels: [0], byteLengths: [] };

const manifest: DataManifest = {
  classes: ['one\ntwo', 'ü'],
  sets: { train: { ...listed, contents }, validation: onlyNamed, test: { ...listed, contents }, retention: onlyNamed },
  digest: 'sha256:data',
};

function asArrays({ ids, paths, labels, byteLengths, contents }: SampleColumns): unknown {
  return [[...ids], [...paths], [...labels], [...byteLengths], contents && [...contents]];
}

test('a dataset manifest is deserialized correctly from an unaligned buffer offset', () => {
  const written = writeManifest(manifest);
  for (const before of [0, 3]) {
    const moved = Buffer.concat([Buffer.alloc(before), written]).subarray(before);
    const read = readManifest(new Uint8Array(moved.buffer, moved.byteOffset, moved.length));
    assert.deepEqual([read.classes, read.digest], [manifest.classes, manifest.digest]);
    for (const set of ['train', 'validation', 'test', 'retention'] as const) {
      assert.deepEqual(asArrays(read.sets[set] as SampleColumns), asArrays(manifest.sets[set] as SampleColumns));
    }
  }
});

test("a dataset manifest preserves each sample's annotations when written and read back", () => {
  const pieces = new PieceList();
  for (const piece of [Uint8Array.of(1, 2, 3), new Uint8Array(), Uint8Array.of(4)]) pieces.push(piece);
  const train = {
    ...onlyNamed,
    ids: ['a', 'b', 'c'],
    paths: ['a', 'b', 'c'],
    labels: [0, 0, 0],
    regions: pieces.packed(),
  };
  const read = readManifest(writeManifest({ ...manifest, sets: { ...manifest.sets, train } }));
  assert.deepEqual(
    Array.from(read.sets.train.regions ?? [], (piece) => [...piece]),
    [[1, 2, 3], [], [4]],
  );
  assert.equal(read.sets.test.regions, undefined);
  assert.deepEqual([...read.sets.validation.ids], ids);
});

test('a dataset manifest with an unsupported format version is rejected', () => {
  const first = Buffer.from(JSON.stringify({ version: 1, classes: [], sets: {}, digest: '' }));
  assert.throws(() => readManifest(first), {
    code: 'VersionUnknown',
    message: /has version 1; .* version 2/,
  });
});

const stretched = { ...listed, stamps: contents, timeRanges: [0, 1500, 1500, 4000], offsets: [512, 2 ** 33] };

test('a dataset manifest preserves file fingerprints, time ranges and byte offsets when written and read back', () => {
  const { train, test: behind } = readManifest(
    writeManifest({ ...manifest, sets: { ...manifest.sets, train: stretched } }),
  ).sets;
  const columns = [train.stamps, train.timeRanges, train.offsets].map((column) => [...(column ?? [])]);
  assert.deepEqual(columns, [contents, stretched.timeRanges, stretched.offsets]);
  assert.deepEqual([train.contents, asArrays(behind)], [undefined, asArrays(manifest.sets.test)]);
});

test('clips cut from one video share a file ID, but files inside one archive each have their own', () => {
  const { offsets, ...ofOneFile } = { ...stretched, paths: ['a.mp4', 'a.mp4'], stamps: ['00', '00'] };
  const different = (of: typeof identityOf, columns: SampleColumns) => new Set([of(columns, 0), of(columns, 1)]).size;
  assert.deepEqual([different(identityOf, ofOneFile), different(fileIdentityOf, ofOneFile)], [2, 1]);
  assert.equal(different(fileIdentityOf, { ...ofOneFile, offsets }), 2);
});

test('a sample whose content was not hashed gets an ID derived from its name and file metadata', () => {
  assert.deepEqual([identityOf({ ...listed, contents }, 1), identityOf(listed, 1)], [contents[1], undefined]);
  assert.equal(identityOf(stretched, 1), digestOf(`${contents[1]} bé`).slice('sha256:'.length, -32));
  assert.deepEqual([fileNameOf(listed, 0), fileNameOf(stretched, 0)], ['x/a.png', 'x/a.png:512']);
});

test("a clip's time range is stored in milliseconds and read back unchanged, even without an end time", () => {
  const given = [{ start: 0.5, end: 2 }, { start: 3 }];
  const timeRanges = Uint32Array.from(given.flatMap(timeRangeMilliseconds));
  assert.deepEqual(
    [timeRangeOf({ timeRanges }, 0), timeRangeOf({ timeRanges }, 1), timeRangeOf({}, 0)],
    [...given, undefined],
  );
});

test('a dataset manifest stores sample paths and IDs only once if they are identical', () => {
  const { retention: _retention, ...sets } = readManifest(writeManifest(manifest)).sets;
  assert.equal(sets.validation.paths, sets.validation.ids);
  assert.throws(() => columnsOf({ sets }, 'retention'), /no split "retention"/);
});

test('a file whose content was not hashed gets a new ID when its metadata changes', () => {
  const { offsets: _offsets, timeRanges, ...looked } = { ...stretched, stamps: ['00', '00'] };
  assert.equal(fileIdentityOf({ ...listed, contents, timeRanges }, 1), contents[1]);
  assert.equal(fileIdentityOf(looked, 1), identityOf(looked, 1));
  assert.notEqual(fileIdentityOf({ ...looked, timeRanges }, 0), fileIdentityOf({ ...looked, timeRanges }, 1));
  assert.notEqual(
    fileIdentityOf({ ...looked, timeRanges }, 0),
    fileIdentityOf({ ...looked, timeRanges, stamps: ['01'] }, 0),
  );
});

test('reading and rewriting a manifest gives identical bytes, including its optional fields', () => {
  const more = { skeleton: { names: ['nose'], mirrored: [0], sigmas: [0.5], links: [] }, stampsDigest: 'sha256:looks' };
  const train = { ...stretched, contents: contents.toReversed() };
  const written = writeManifest({ ...manifest, ...more, sets: { ...manifest.sets, train } });
  const read = readManifest(written);
  assert.deepEqual({ skeleton: read.skeleton, stampsDigest: read.stampsDigest }, more);
  assert.ok(written.includes('"looksDigest":"sha256:looks"'), 'the stored name is that of manifest version 2');
  assert.deepEqual([[...(read.sets.train.contents ?? [])], writeManifest(read)], [train.contents, written]);
});
