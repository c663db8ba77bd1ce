import assert from 'node:assert/strict';
import { it } from 'node:test';
import { setEnvironment } from './library-environment.ts';

const inherited = {
  PATH: '/bin',
  THAW_CACHE: '/cache',
  CUDA_VISIBLE_DEVICES: 'GPU-1',
  TF_CPP_MIN_LOG_LEVEL: '0',
  TF_NUM_INTRAOP_THREADS: '7',
  TF_XLA_FLAGS: '--tf_xla_auto_jit=2',
  XLA_FLAGS: '--xla_gpu_autotune_level=4',
  TF_CUDNN_USE_AUTOTUNE: '1',
  TF_USE_CUBLASLT: '1',
  ONEDNN_MAX_CPU_ISA: 'AVX2',
  ONEDNN_VERBOSE: '1',
  NVIDIA_TF32_OVERRIDE: '1',
  DNNL_MAX_CPU_ISA: 'AVX2',
  CUBLAS_WORKSPACE_CONFIG: ':16:8',
  CUDNN_ERRATA_JSON_FILE: 'errata.json',
};
const kept = { PATH: '/bin', THAW_CACHE: '/cache', TF_CPP_MIN_LOG_LEVEL: '0', ONEDNN_VERBOSE: '1' };
const always = { TF_NUM_INTRAOP_THREADS: '2', TF_NUM_INTEROP_THREADS: '1', TF_ENABLE_ONEDNN_OPTS: '1' };

it('CPU training hides the GPUs from TensorFlow and unsets environment variables that affect numerics', () => {
  const env: NodeJS.ProcessEnv = { ...inherited };
  setEnvironment(env, { threads: 2, gpus: 0 });
  assert.deepEqual(env, { ...kept, ...always, CUDA_VISIBLE_DEVICES: '-1' });
});

it("a GPU engine's environment selects the given GPU, deterministic operations and memory growth", () => {
  const env: NodeJS.ProcessEnv = { ...inherited };
  setEnvironment(env, { threads: 2, gpus: 1 });
  assert.deepEqual(env, {
    ...kept,
    ...always,
    CUDA_VISIBLE_DEVICES: 'GPU-1',
    CUDA_CACHE_PATH: '/cache/cuda',
    TF_ENABLE_ONEDNN_OPTS: '0',
    TF_DETERMINISTIC_OPS: '1',
    TF_CUDA_PLATFORM_GPU_DEVICE_SCHEDULE: 'blocking_sync',
    CUBLAS_WORKSPACE_CONFIG: ':4096:8',
    TF_CUDNN_USE_AUTOTUNE: '0',
    XLA_FLAGS: '--xla_gpu_enable_command_buffer=',
    TF_FORCE_GPU_ALLOW_GROWTH: 'true',
  });
});

it("the CUDA compiler's folder is quoted in XLA_FLAGS", () => {
  const env: NodeJS.ProcessEnv = {};
  setEnvironment(env, { threads: 1, gpus: 1, compilerFolder: '/a b/"c"\\d' });
  assert.equal(env.XLA_FLAGS, '--xla_gpu_enable_command_buffer= --xla_gpu_cuda_data_dir="/a b/\\"c\\"\\\\d"');
});

it("configuring TensorFlow preserves the user's CUDA logging and allocator environment variables", () => {
  const own = { TF_GPU_ALLOCATOR: 'cuda_malloc_async', CUBLAS_LOGINFO_DBG: '1', CUDNN_LOGLEVEL_DBG: '3' };
  const env: NodeJS.ProcessEnv = { ...own };
  setEnvironment(env, { threads: 2, gpus: 0 });
  assert.deepEqual(env, { ...own, ...always, CUDA_VISIBLE_DEVICES: '-1', TF_CPP_MIN_LOG_LEVEL: '2' });
});

it("a GPU engine does not override the user's CUDA_CACHE_PATH", () => {
  const callers: NodeJS.ProcessEnv[] = [{ THAW_CACHE: '/cache', CUDA_CACHE_PATH: '/own' }, {}];
  for (const env of callers) setEnvironment(env, { threads: 2, gpus: 1 });
  assert.deepEqual(
    callers.map(({ CUDA_CACHE_PATH }) => CUDA_CACHE_PATH),
    ['/own', undefined],
  );
});

it('TF32 is turned off only if float32 matmul precision is set explicitly', () => {
  const overrides = ([undefined, 'bfloat16', 'float32'] as const).map((products) => {
    const env: NodeJS.ProcessEnv = { ...inherited };
    setEnvironment(env, { threads: 1, gpus: 1, products });
    return env.NVIDIA_TF32_OVERRIDE;
  });
  assert.deepEqual(overrides, [undefined, undefined, '0']);
});
