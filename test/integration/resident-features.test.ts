import assert from 'node:assert/strict';
import { it } from 'node:test';
import { viewBytes } from '@thaw/common/data/view-bytes.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { toFloat16 } from '@thaw/common/tensors/half-precision.ts';
import { Device, liveDeviceTensors } from '@thaw/engine/device/device.ts';
import { tensorflowBackend } from '@thaw/engine/tensorflow/load-tensorflow.ts';
import type { FeatureSource, RowFeatureSource } from '@thaw/training/cache/feature-source.ts';
import { residentFeatures } from '@thaw/training/device/resident-features.ts';
import { batchOf, prepareBatches } from '@thaw/training/stage/batch-source.ts';
import { skipWithoutTensorflow } from '../support/tensorflow.ts';

const skip = await skipWithoutTensorflow();
const unreadable = 0;
const refsOf = (...indices: number[]) => indices.map((index) => ({ set: 'train' as const, index, view: 0 }));

/** A sample's one feature is its index. The device has room for four rows. */
function aCache({ isHalf = false } = {}) {
  const memory = { freeBytes: 2 ** 18, totalBytes: 2 ** 18 };
  const device = new Device(tensorflowBackend().library, 'CPU', () => memory);
  const read = new Set<number>();
  const isPresent: FeatureSource['isPresent'] = ({ index }) => {
    read.add(index);
    return index !== unreadable;
  };
  const rows: FeatureSource['rows'] = (refs, length, features = new Float32Array(length)) => {
    features.set(Array.from({ length }, (_, row) => refs[row]?.index ?? 0));
    return { features, present: refs.map(isPresent) };
  };
  const prepared: number[][] = [];
  const prepare: FeatureSource['prepare'] = async (refs, upcoming = () => []) =>
    void prepared.push([...refs, ...upcoming(8)].map(({ index }) => index));
  const hits: number[] = [];
  const options = { device, shape: [1, 1], countHits: (samples: number) => void hits.push(samples) } as const;
  const copyHalves: RowFeatureSource['copyRows'] = (refs, into) =>
    into.set(viewBytes(toFloat16(rows(refs, into.length / 2).features)));
  const cache = residentFeatures({ rows, isPresent, prepare } as FeatureSource, {
    ...options,
    ...(isHalf && { copyHalves }),
  });
  /** Checks the batch, and returns the samples that came from the host. */
  const fromHost = (...indices: number[]): number[] => {
    read.clear();
    const { features, present } = batchOf(cache, refsOf(...indices), indices.length + 1);
    const tensor = 'assemble' in features ? features.assemble() : null;
    assert.deepEqual(
      tensor ? device.read(tensor, (values) => values.slice()) : features,
      Float32Array.of(...indices, 0),
    );
    assert.deepEqual(
      present,
      indices.map((index) => index !== unreadable),
    );
    tensor?.dispose();
    return [...read];
  };
  return { device, memory, cache, fromHost, prepared, hits };
}

it('the GPU feature cache keeps as many samples in GPU memory as fit', { skip }, () => {
  const { cache, fromHost } = aCache();
  assert.deepEqual(fromHost(1, unreadable, 2), [1, unreadable, 2]);
  assert.deepEqual(fromHost(2, 3, 4, 5), [3, 4, 5]);
  assert.deepEqual(fromHost(4, 3, 2, 1), []);
  assert.deepEqual(fromHost(1, 5, 2), [5]);
  assert.deepEqual(fromHost(5, 1, 6, 7), [5, 6, 7]);
  assert.deepEqual(fromHost(6, 5), [6, 5]);
  cache.dispose();
  assert.equal(liveDeviceTensors(), 0);
});

it('the GPU feature cache halves its capacity after an out-of-memory error', { skip }, ({ mock }) => {
  const { device, fromHost } = aCache();
  fromHost(1, 2, 3, 4);
  const full = (): never => {
    throw new ThawError('GpuOutOfMemory', 'full');
  };
  mock.method(device.library, 'TFE_Execute', full, { times: 1 });
  assert.deepEqual(fromHost(1, 2, 3, 4), []);
  assert.deepEqual(fromHost(1, 2, 3, 4), [1, 2, 3, 4]);
  assert.deepEqual(fromHost(1, 2, 3, 4), [3, 4]);
  mock.method(device.library, 'TFE_Execute', full);
  assert.throws(() => fromHost(1, 2), { code: 'GpuOutOfMemory' });
});

it('the GPU feature cache adds no samples when free memory is low', { skip }, () => {
  const { memory, fromHost } = aCache();
  fromHost(1, 2);
  memory.freeBytes = memory.totalBytes / 5;
  assert.deepEqual([fromHost(1, 2, 3), fromHost(1, 2, 3)], [[3], [3]]);
});

it('the GPU feature cache can use memory that TensorFlow has reserved but training does not need', {
  skip,
}, () => {
  const { device, memory, fromHost } = aCache();
  memory.freeBytes = 0;
  device.caches.trainingBytes = memory.totalBytes - 2 * 2 ** 14;
  assert.deepEqual([fromHost(1, 2, 3), fromHost(1, 2, 3)], [[1, 2, 3], [3]]);
});

it('features cached on the GPU are not loaded from host memory again', {
  skip,
}, async () => {
  const { device, cache, fromHost, prepared, hits } = aCache();
  fromHost(1, 2, 3);
  await prepareBatches(cache, refsOf(3, 4), () => refsOf(1, 2));
  await prepareBatches(cache, refsOf(1, 2), () => refsOf(3, 5));
  assert.deepEqual(
    [prepared, hits],
    [
      [[4], [5]],
      [1, 2],
    ],
  );
  assert.deepEqual([device.caches.evict(), device.caches.evict()], [true, false]);
  assert.deepEqual(fromHost(1, 2, 3), [3]);
});

it('the device converts float16 features to the same floats, whether they are kept or streamed', { skip }, () => {
  const { fromHost } = aCache({ isHalf: true });
  assert.deepEqual(
    [fromHost(1, 2, 3, 4), fromHost(5, 1, 6), fromHost(6, 5)],
    [
      [1, 2, 3, 4],
      [5, 6],
      [6, 5],
    ],
  );
});
