// Opens the TensorFlow engine for tests. If setup has not built it, they are skipped with a warning, or fail in CI.

import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { createEngine } from '@thaw/engine/create-engine.ts';
import type { Engine } from '@thaw/engine/engine.ts';

/** False when the engine is there (and open, with one thread), else the reason to skip. */
export async function skipWithoutTensorflow(): Promise<false | string> {
  try {
    await createEngine({ kind: 'tensorflow', threads: 1, gpus: 0 });
    return false;
  } catch (thrown) {
    if (process.env.CI || !(thrown instanceof ThawError && thrown.code === 'SetupMissing')) throw thrown;
    console.error(`\nNOT TESTED on TensorFlow: ${thrown.message}\n`);
    return thrown.message;
  }
}

/** Opens the engine on the CPU, with the host path of CPU jobs or the device path of GPU jobs. */
export function tensorflowOn(path: 'host' | 'device'): Promise<Engine> {
  process.env.THAW_TEST_DEVICE_PATH = path === 'device' ? '1' : '';
  return createEngine({ kind: 'tensorflow', threads: 1, gpus: 0 });
}
