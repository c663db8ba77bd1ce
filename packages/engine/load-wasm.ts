// Loads the WebAssembly backend of TensorFlow.js, the engine for machines without a TensorFlow library. The backend
// targets inference, so the missing training kernels are composed from existing ones. It always uses one thread.

import * as tf from '@tensorflow/tfjs-core';
import { invariant, ThawError } from '@thaw/common/errors/thaw-error.ts';
import type { EngineClass, EngineOptions } from './engine.ts';
import { runtimeVersions } from './runtime-versions.ts';
import { composeConvolutionGradients } from './wasm/convolution-gradients.ts';
import { replaceLeadingSum } from './wasm/leading-sum.ts';
import { replaceMatmul } from './wasm/matmul.ts';
import { composeMaxPoolGradient } from './wasm/max-pool-gradient.ts';
import { composeSegmentSum } from './wasm/segment-sum.ts';

let isLoaded = false;

/**
 * Opens the WebAssembly backend. Throws EngineUnavailable if a GPU or several threads are requested, or Node has no
 * SIMD.
 */
export async function loadWasm({ threads, gpus }: EngineOptions): Promise<EngineClass> {
  if (gpus > 0) {
    throw new ThawError('EngineUnavailable', 'engine "wasm" runs on the CPU and uses no GPU; set gpus: 0');
  }
  if (threads !== 1) {
    throw new ThawError('EngineUnavailable', `engine "wasm" computes on one thread; found trainers.threads ${threads}`);
  }
  await import('@tensorflow/tfjs-backend-wasm');
  // tfjs-core registers no gradients by itself; importing tfjs-layers does.
  await import('@tensorflow/tfjs-layers');
  await requireSimd();
  if (!isLoaded) composeKernels();
  isLoaded = true;
  const version = `tfjs-backend-wasm ${tf.version_core}, ${runtimeVersions()}`;
  // XNNPACK selects different WebAssembly kernels on ARM and on x64.
  return { engine: 'wasm', version, device: 'CPU', cpuFeatures: `wasm simd ${process.arch}`, threads, gpu: '' };
}

/** Replaces kernels. This must run before the backend starts, because all kernels are set up at that point. */
function composeKernels(): void {
  replaceMatmul();
  replaceLeadingSum();
  composeConvolutionGradients();
  composeMaxPoolGradient();
  composeSegmentSum();
}

/** Requires SIMD. Without it, the backend would silently load a build with slightly different results. */
async function requireSimd(): Promise<void> {
  const isThreaded = await tf.env().getAsync('WASM_HAS_MULTITHREAD_SUPPORT');
  invariant(isThreaded === false, 'the wasm backend is multithreaded under Node, which could break determinism');
  if ((await tf.env().getAsync('WASM_HAS_SIMD_SUPPORT')) === true) return;
  throw new ThawError('EngineUnavailable', `engine "wasm" needs WebAssembly SIMD, which this Node.js does not have`);
}
