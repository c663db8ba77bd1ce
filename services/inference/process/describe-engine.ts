// Describes an engine for `thaw doctor`: its library, the device it would use, and the result of a test matmul. It
// loads the library, so it runs in a separate process.

import * as tf from '@tensorflow/tfjs-core';
import type { EngineKind } from '@thaw/common/environment/installed-image.ts';
import { tensorflowLibrary } from '@thaw/common/environment/tensorflow-library.ts';
import { invariant, ThawError } from '@thaw/common/errors/thaw-error.ts';
import { createEngine } from '@thaw/trainer/engine/create-engine.ts';
import { isCudaBuild, passesLibraryCheck } from '@thaw/trainer/engine/tensorflow/cuda-libraries.ts';
import type { DescribedEngine } from './messages.ts';

/** Describes the engine. Throws SetupMissing, or EngineUnavailable if it computes a wrong result on the CPU. */
export async function describeEngine(kind: EngineKind): Promise<DescribedEngine> {
  const described = { ...(await openOnAnyDevice(kind)), ...(kind === 'tensorflow' && cudaFindings()) };
  const product = tf.tidy(() => tf.matMul(tf.tensor2d([[1, 2]]), tf.tensor2d([[3], [4]])).dataSync());
  if (product[0] === 11) return described;
  const wrong = `computed ${product[0]} for the dot product of [1, 2] and [3, 4]; expected 11`;
  if (described.engineClass.device === 'GPU') return { ...described, wrongGpuResult: wrong };
  throw new ThawError('EngineUnavailable', `engine "${kind}" ${wrong}`);
}

function cudaFindings(): Pick<DescribedEngine, 'findsCudaLibraries'> {
  const library = tensorflowLibrary();
  return library !== null && isCudaBuild(library) ? { findsCudaLibraries: passesLibraryCheck(library) } : {};
}

/** Opens the engine with a GPU if it sees one, else without. */
async function openOnAnyDevice(kind: EngineKind): Promise<DescribedEngine> {
  const options = { kind, threads: 1 };
  try {
    const { engineClass } = await createEngine({ ...options, gpus: 1 });
    return { engineClass, withoutGpu: null };
  } catch (thrown) {
    invariant(thrown instanceof Error, 'engines throw only Error objects');
    if (!(thrown instanceof ThawError && thrown.code === 'EngineUnavailable')) throw thrown;
    const { engineClass } = await createEngine({ ...options, gpus: 0 });
    return { engineClass, withoutGpu: thrown.data.reason ? String(thrown.data.reason) : null };
  }
}
