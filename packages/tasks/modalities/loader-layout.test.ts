import assert from 'node:assert/strict';
import { test } from 'node:test';
import { loaderLayout } from './loader-layout.ts';

const videos = { modality: { opensFiles: true }, blockSize: 8, rowBytes: 8 * 112 * 112 * 3 };
const smallClips = { ...videos, cores: 4, rowBytes: 8 * 32 * 32 * 3 };
const images = { modality: {}, blockSize: 32, rowBytes: 224 * 224 * 3 };

for (const [name, inputs, expected] of [
  ['video loading uses every core', { ...videos, cores: 48 }, [6, 8, 48]],
  ['loader threads are capped on a machine with 192 cores', { ...videos, cores: 192 }, [8, 8, 64]],
  ['tiny clips are queued for two runs per core', { ...smallClips, fileBytes: 4000 }, [1, 4, 32]],
  ['small clips of larger videos are not', { ...smallClips, fileBytes: 3e5 }, [1, 4, 4]],
  ['memory limits the prefetch of large clips', { ...videos, cores: 48, rowBytes: 2 ** 24 }, [6, 8, 4]],
  ['at least one block of samples is always prefetched', { ...videos, cores: 1, rowBytes: 2 ** 28 }, [1, 1, 1]],
  ['images get more loader threads than videos', { ...images, cores: 48 }, [16, 3, 12]],
  ['texts get one loader thread', { ...images, modality: { canBeInline: true }, cores: 8 }, [1, 8, 4]],
] as const) {
  test(name, () => {
    const { threads, decoders, blocksAhead } = loaderLayout(inputs);
    assert.deepEqual([threads, decoders, blocksAhead], expected);
  });
}
