// Caches the results of the determinism check (the probe), so a machine checks a model once instead of in every run.
// The key covers everything that affects the result: the samples and their reader, the weight values, the trainer's
// code, and the CPU.

import { hostname } from 'node:os';
import { KeptFindings } from '@thaw/common/data/kept-findings.ts';
import type { EngineClass } from '../../engine/engine.ts';

/**
 * `reader` is the sample reader's key. Returns null on a GPU, which is checked every time, because it can develop
 * faults or get a new driver while keeping its name.
 */
export function keptProofs(cacheDirectory: string, engineClass: EngineClass, reader: string): KeptFindings | null {
  if (engineClass.gpu !== '') return null;
  return new KeptFindings({ cacheDirectory, name: 'probe-1', scope: { engineClass, reader, host: hostname() } });
}
