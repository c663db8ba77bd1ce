// Sets the environment variables that TensorFlow and its dependencies read on loading. Variables that affect numerical
// results are overridden or removed, regardless of the caller's environment.

import path from 'node:path';
import type { EngineOptions } from '../engine.ts';

/**
 * Variables of TensorFlow, XLA, oneDNN (formerly DNNL) and NVIDIA's libraries, which may select other algorithms and so
 * change results.
 */
const affectsNumerics = /^(TF_|XLA_|ONEDNN_|DNNL_|CUBLAS_|CUDNN_|NVIDIA_TF32_OVERRIDE$)/;
/** Variables that only affect logging and GPU memory allocation. */
const harmless = /^(TF_CPP_|TF_GPU_ALLOCATOR$|ONEDNN_VERBOSE|CUBLAS_LOG|CUDNN_LOG)/;

const compileFlags = [
  // Determinism turns autotuning off, without which Triton's matmuls get tiny tiles. cuBLAS has its own heuristics.
  '--xla_gpu_enable_triton_gemm=false',
  // XLA would skip roundings to bfloat16 depending on its fusions, and on a CPU nearly all of them.
  '--xla_allow_excess_precision=false',
  // Merging matmuls that share an operand would copy their weights in every call, and then split the result again.
  '--xla_gpu_dot_merger_threshold_mb=0',
];

export interface LibrarySettings extends Omit<EngineOptions, 'kind'> {
  /** The folder with the pinned ptxas and libdevice. */
  readonly compilerFolder?: string | null;
}

/**
 * Prepares `env`, the environment of the process that will load the library. TensorFlow announces oneDNN on stderr at
 * any log level; the trainer's parent process filters out that line.
 */
export function setEnvironment(env: NodeJS.ProcessEnv, settings: LibrarySettings): void {
  const { threads, gpus, compileMode = 'off' } = settings;
  for (const name of Object.keys(env)) if (affectsNumerics.test(name) && !harmless.test(name)) delete env[name];
  Object.assign(env, {
    TF_NUM_INTRAOP_THREADS: String(threads),
    TF_NUM_INTEROP_THREADS: '1',
    // A GPU runs none of oneDNN's kernels, whose graph pass logs an error for each type that the CPU lacks.
    TF_ENABLE_ONEDNN_OPTS: gpus > 0 ? '0' : '1',
    ...(gpus > 0 ? gpuVariables(env, settings) : { CUDA_VISIBLE_DEVICES: '-1' }),
  });
  if (compileMode !== 'off') env.XLA_FLAGS = [env.XLA_FLAGS ?? [], compileFlags].flat().join(' ');
  env.TF_CPP_MIN_LOG_LEVEL ??= '2';
}

/** Whether float32 matmuls and convolutions may use TF32 on a GPU that supports it. Only an explicit float32 forbids it. */
export function allowsTf32(products: EngineOptions['products']): boolean {
  return products !== 'float32';
}

function gpuVariables(env: NodeJS.ProcessEnv, { products, compilerFolder }: LibrarySettings): NodeJS.ProcessEnv {
  const { THAW_CACHE, CUDA_CACHE_PATH } = env;
  const xlaFlags = [
    // XLA would record several fused kernels as a CUDA graph, which has to be updated whenever their tensors move.
    '--xla_gpu_enable_command_buffer=',
    // TensorFlow would prefer a CUDA toolkit on PATH or in /usr/local/cuda, whose kernels may round differently.
    ...(compilerFolder ? [`--xla_gpu_cuda_data_dir="${compilerFolder.replace(/["\\]/g, '\\$&')}"`] : []),
  ];
  return {
    TF_DETERMINISTIC_OPS: '1',
    // TensorFlow requests TF32 by default, and its C API has no switch for that.
    ...(!allowsTf32(products) && { NVIDIA_TF32_OVERRIDE: '0' }),
    // cuBLAS is deterministic only with a fixed workspace.
    CUBLAS_WORKSPACE_CONFIG: ':4096:8',
    // Autotuning would skip the algorithms whose workspace does not fit, so results would depend on free memory.
    TF_CUDNN_USE_AUTOTUNE: '0',
    XLA_FLAGS: xlaFlags.join(' '),
    // TensorFlow logs an error unless this matches the flag of requestBlockingSync().
    TF_CUDA_PLATFORM_GPU_DEVICE_SCHEDULE: 'blocking_sync',
    // Without this, the first process reserves nearly all GPU memory.
    TF_FORCE_GPU_ALLOW_GROWTH: 'true',
    // The driver caches kernels that it compiles, which can take minutes: in the home folder a container would lose
    // them.
    ...(THAW_CACHE && !CUDA_CACHE_PATH && { CUDA_CACHE_PATH: path.join(THAW_CACHE, 'cuda') }),
  };
}
