// Sets the variables that TensorFlow and the libraries beneath it read while they load. Variables that decide the bits
// are set or removed here, whatever the caller's environment says.

import path from 'node:path';
import type { EngineOptions } from '../engine.ts';

/**
 * Variables of TensorFlow, XLA, oneDNN (formerly DNNL) and NVIDIA's libraries, which may choose other algorithms and so
 * other bits.
 */
const deciding = /^(TF_|XLA_|ONEDNN_|DNNL_|CUBLAS_|CUDNN_|NVIDIA_TF32_OVERRIDE$)/;
/** Variables that only decide what the libraries log, and how they share a card's memory. */
const harmless = /^(TF_CPP_|TF_GPU_ALLOCATOR$|ONEDNN_VERBOSE|CUBLAS_LOG|CUDNN_LOG)/;

/**
 * Prepares `env`, the environment of the process that the library is then loaded into. With oneDNN, TensorFlow says so
 * on stderr, whatever the log level: the process that starts a trainer keeps that line to itself.
 */
export function setEnvironment(env: NodeJS.ProcessEnv, { threads, gpus, products }: Omit<EngineOptions, 'kind'>): void {
  for (const name of Object.keys(env)) if (deciding.test(name) && !harmless.test(name)) delete env[name];
  Object.assign(env, {
    TF_NUM_INTRAOP_THREADS: String(threads),
    TF_NUM_INTEROP_THREADS: '1',
    TF_ENABLE_ONEDNN_OPTS: '1',
    ...(gpus > 0 ? gpuVariables(env, allowsTf32(products)) : { CUDA_VISIBLE_DEVICES: '-1' }),
  });
  env.TF_CPP_MIN_LOG_LEVEL ??= '2';
}

/** Whether float32 matmuls and convolutions may use TF32 on a GPU that supports it. Only an explicit float32 forbids it. */
export function allowsTf32(products: EngineOptions['products']): boolean {
  return products !== 'float32';
}

function gpuVariables({ THAW_CACHE, CUDA_CACHE_PATH }: NodeJS.ProcessEnv, tf32: boolean): NodeJS.ProcessEnv {
  return {
    TF_DETERMINISTIC_OPS: '1',
    // TensorFlow requests TF32 by default, and its C API has no switch for that.
    ...(!tf32 && { NVIDIA_TF32_OVERRIDE: '0' }),
    // cuBLAS promises the same bits for a fixed workspace only.
    CUBLAS_WORKSPACE_CONFIG: ':4096:8',
    // Without this the first process takes nearly all memory of the card.
    TF_FORCE_GPU_ALLOW_GROWTH: 'true',
    // The driver caches kernels that it compiles, which can take minutes: in the home folder a container would lose
    // them.
    ...(THAW_CACHE && !CUDA_CACHE_PATH && { CUDA_CACHE_PATH: path.join(THAW_CACHE, 'cuda') }),
  };
}
