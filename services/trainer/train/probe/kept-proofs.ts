// Keeps what a probe found, so that this machine proves a network once and not in each run. A proof is found again by all that decides its
// bits: the samples and their reader, the values of the weights, the program of the trainer, and the processor.

import { hostname } from 'node:os';
import { KeptFindings } from '@thaw/common/data/kept-findings.ts';
import type { EngineClass } from '../../engine/engine.ts';

/**
 * `reader`: the key of what reads the samples. Null on a graphics card, which proves itself anew each time: it may break,
 * or get another driver, while its name stays.
 */
export function keptProofs(cacheDirectory: string, engineClass: EngineClass, reader: string): KeptFindings | null {
  if (engineClass.gpu !== '') return null;
  return new KeptFindings({ cacheDirectory, name: 'probe-1', scope: { engineClass, reader, host: hostname() } });
}
