// Caches the results of the determinism check (the probe), so a machine checks a model once instead of in every run.
// The key covers everything that affects the result: the samples and their reader, the weight values, the trainer's
// code, and the CPU.

import { hostname } from 'node:os';
import { DigestCache } from '@thaw/common/data/digest-cache.ts';
import type { EngineClass } from '../../engine/engine.ts';

/**
 * `reader` is the sample reader's key. Returns null on a GPU, which is checked every time, because it can develop
 * faults or get a new driver while keeping its name.
 */
export function probeCache(cacheDirectory: string, engineClass: EngineClass, reader: string): DigestCache | null {
  if (engineClass.gpu !== '') return null;
  return new DigestCache({ cacheDirectory, name: 'probe-1', scope: { engineClass, reader, host: hostname() } });
}
