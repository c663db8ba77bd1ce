import assert from 'node:assert/strict';
import { test } from 'node:test';
import { canonicalJson, digestOf } from '@thaw/common/data/digest.ts';
import type { DataManifest } from '@thaw/common/data/manifest.ts';
import { plainSampleKey, sampleKeyBytes } from '@thaw/common/features/pack.ts';
import { numericsVersion } from '@thaw/job/settings-digests.ts';
import { addComputed, noFeatureCounts, samplesComputed, takeCounts } from './feature-counts.ts';
import { copyRef, refKey, type SampleRef } from './level.ts';
import { diskBudget } from './open-store.ts';
import { inputKey, prefixKey, weightDigests } from './prefix-key.ts';
import { sampleKeys } from './sample-key.ts';

const set = (contents: readonly (string | undefined)[], extra: object = {}) => {
  return { ids: contents.map((_, i) => `${i}.png`), paths: [], labels: [], byteLengths: [], contents, ...extra };
};
const sets = { train: set(['a', 'b', 'a']), validation: set(['a']), test: set([]) };
const manifest = { sets } as unknown as Pick<DataManifest, 'sets'>;
const ref = (index: number, given: Partial<SampleRef> = {}): SampleRef => ({ set: 'train', index, view: 0, ...given });

test('without augmentation, samples with the same content have the same cache key', () => {
  const keyOf = sampleKeys({ manifest, data: { augment: [] }, seed: 1 });
  const other = sampleKeys({ manifest, data: { augment: [] }, seed: 2 });
  assert.equal(keyOf(ref(0))?.length, 2 * sampleKeyBytes);
  const same = [ref(2), ref(0, { view: 3 }), ref(0, { set: 'validation' })];
  for (const one of same) assert.equal(keyOf(one), keyOf(ref(0)));
  assert.equal(other(ref(0)), keyOf(ref(0)));
  assert.notEqual(keyOf(ref(1)), keyOf(ref(0)));
  assert.equal(plainSampleKey('a'), keyOf(ref(0)));
});

test('augmentation settings affect the cache keys of training samples, but not of validation samples', () => {
  const augment = [{ kind: 'flip' }] as never;
  const keyOf = sampleKeys({ manifest, data: { augment }, seed: 1 });
  const plain = sampleKeys({ manifest, data: { augment: [] }, seed: 1 });
  const keys = [ref(0), ref(0, { view: 1 }), ref(2), ref(0, { set: 'validation' })].map(keyOf);
  const otherSeed = sampleKeys({ manifest, data: { augment }, seed: 2 })(ref(0));
  const otherWay = sampleKeys({ manifest, data: { augment: [{ kind: 'brightness' }] as never }, seed: 1 })(ref(0));
  assert.equal(new Set([...keys, otherSeed, otherWay]).size, 6);
  assert.equal(keys[3], plain(ref(0, { set: 'validation' })));
});

test('the feature cache key changes with the frozen layers, weights, preprocessing, engine or batch size', () => {
  const layer = (path: string) => ({
    path,
    kind: 'Dense',
    config: {},
    inputs: [],
    weights: [{ name: `${path}/kernel`, shape: [1], role: 'kernel' }],
    outputShape: [1],
  });
  const facts = {
    graph: { layers: [layer('a'), layer('b')] },
    preprocessing: { width: 3 },
    engineClass: { engine: 'wasm' },
    blockSize: 32,
    rules: '1',
  } as unknown as Parameters<typeof prefixKey>[0];
  const partition = { prefix: ['a'], boundary: ['a'] } as unknown as Parameters<typeof prefixKey>[1];
  const digests = (b: string) => (name: string) => (name === 'b/kernel' ? b : 'x');
  const key = prefixKey(facts, partition, digests('y'));
  const others = [
    prefixKey({ ...facts, blockSize: 16 }, partition, digests('y')),
    prefixKey({ ...facts, rules: '2' }, partition, digests('y')),
    prefixKey({ ...facts, preprocessing: { width: 4 } }, partition, digests('y')),
    prefixKey(facts, partition, () => 'trained'),
    prefixKey({ ...facts, engineClass: { ...facts.engineClass, threads: 2 } }, partition, digests('y')),
    prefixKey(facts, { ...partition, boundary: ['input', 'a'] }, digests('y')),
    ...[{ kind: 'Conv2D' }, { config: { activation: 'relu' } }, { inputs: ['input'] }, { outputShape: [2] }].map(
      (change) => {
        const graph = { layers: [{ ...layer('a'), ...change }] } as unknown as typeof facts.graph;
        return prefixKey({ ...facts, graph }, partition, digests('y'));
      },
    ),
  ];
  assert.equal(new Set([key, ...others]).size, 11);
  assert.notEqual(inputKey('r', { cpuFeatures: '' }), inputKey('s', { cpuFeatures: '' }));
  assert.notEqual(inputKey('r', { cpuFeatures: 'avx2' } as never), inputKey('r', { cpuFeatures: 'avx512' } as never));
});

test('cache keys include the numerics version but not the Node.js or library versions', () => {
  const keyOf = (facts: object): string => digestOf(canonicalJson({ numericsVersion, ...facts })).slice(-64);
  assert.equal(inputKey('r', { cpuFeatures: 'avx2' }), keyOf({ reader: 'r', cpuFeatures: 'avx2' }));
  const facts = { preprocessing: { width: 3 }, blockSize: 32, rules: '1' };
  const found = prefixKey(
    { ...facts, engineClass: { engine: 'wasm', version: 'node 20' }, graph: { layers: [] } } as never,
    { prefix: [], boundary: ['a'] } as never,
    String,
  );
  assert.equal(found, keyOf({ ...facts, hardware: { engine: 'wasm' }, layers: [], boundary: ['a'] }));
});

test('a sample without a content hash in the manifest has no cache key', () => {
  const named = { sets: { train: set([undefined]) } } as unknown as typeof manifest;
  assert.equal(sampleKeys({ manifest: named, data: { augment: [] }, seed: 1 })(ref(0)), null);
});

test("a weight's digest is computed on first use and memoized", () => {
  const data = Float32Array.of(1, 2);
  const values = new Map([
    ['a', { shape: [2], data }],
    ['b', { shape: [2], data: Float32Array.of(1, 2) }],
  ]);
  const ofWeight = weightDigests(values);
  const before = ofWeight('a');
  data[0] = 5;
  assert.deepEqual(['a', 'b', 'c'].map(ofWeight), [before, before, '']);
  assert.notEqual(weightDigests(new Map([['a', { shape: [2], data: Float32Array.of(1, 3) }]]))('a'), before);
});

test("the job's disk cache size limit overrides the machine's default limit", () => {
  const budget = (granted: number | undefined, diskBytes?: number) => {
    const context = { job: { trainers: { cache: { diskBytes: granted } } } };
    return diskBudget({ context, diskBytes, cacheDirectory: '/nowhere', log: { warn: () => undefined } } as never);
  };
  assert.deepEqual([budget(0, 5), budget(7, 5), budget(undefined, 5)], [0, 7, 5]);
});

test('collecting the feature cache counters resets them to zero', () => {
  const counts = noFeatureCounts();
  addComputed(counts, 'pixels', 3);
  addComputed(counts, 'a', 4);
  addComputed(counts, 'b', 0);
  counts.misses = 2;
  const taken = takeCounts(counts);
  assert.deepEqual([samplesComputed(taken), taken.computed.size, taken.misses], [7, 2, 2]);
  assert.deepEqual([samplesComputed(counts), counts.misses], [0, 0]);
});

test('different test-time crops of a sample have different cache keys', () => {
  const keyOf = sampleKeys({ manifest, data: { augment: [] }, seed: 1 });
  const framings = [{ moment: 0 }, { crop: 0 }, { moment: 0, crop: 0 }, { moment: 1 }];
  const keys = framings.map((framing) => keyOf(ref(0, { set: 'validation', framing })));
  assert.equal(new Set([...keys, keyOf(ref(0))]).size, 5);
  assert.equal(keyOf(ref(2, { framing: { moment: 0 } })), keys[0]);
});

test('a time window of a longer video clip has the same cache key as a clip of just that time range', () => {
  const train = set(['a', 'a'], { timeRanges: [0, 8000, 2000, 4000] });
  const ofStretches = { sets: { train } } as unknown as typeof manifest;
  const keyOf = sampleKeys({ manifest: ofStretches, data: { augment: [] }, seed: 1 });
  const window = { number: 1, timeRange: { start: 2, end: 4 } };
  assert.notEqual(keyOf(ref(0)), keyOf(ref(1)));
  assert.equal(keyOf(ref(0, { window })), keyOf(ref(1)));
});

test('memory cache keys distinguish splits, samples, augmented views, video windows and crops', () => {
  const timeRange = { start: 0 };
  const others = [0, 1].flatMap((number) => [
    ref(number + 1),
    ref(0, { view: number + 1 }),
    ref(0, { window: { number, timeRange } }),
    ref(0, { framing: { moment: number } }),
    ref(0, { framing: { crop: number } }),
  ]);
  assert.equal(new Set([ref(0), ref(0, { set: 'test' }), ...others].map(refKey)).size, 12);
});

test('features of a compact copy do not share a key with those of the original, but the copy does', () => {
  const withTest = { sets: { ...sets, test: set(['a']) } } as unknown as typeof manifest;
  const keyOf = sampleKeys({ manifest: withTest, data: { augment: [] }, seed: 1, copyKey: 'format' });
  const original = plainSampleKey('a');
  assert.deepEqual([ref(0, { set: 'test' }), copyRef(ref(0))].map(keyOf), [original, original]);
  assert.notEqual(keyOf(ref(0)), original);
  assert.equal(keyOf(ref(0, { set: 'validation' })), keyOf(ref(0)));
});
