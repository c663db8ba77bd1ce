// Loads the pinned NVIDIA libraries by full path, before TensorFlow looks them up by name. Lookup by name fails in three
// ways: TensorFlow 2.21's RUNPATH lacks cuSOLVER's folder, cuDNN 9.10 searches the wrong folder for NVRTC, and
// LD_LIBRARY_PATH would substitute the system's versions, which give different results.

import { existsSync } from 'node:fs';
import path from 'node:path';
import { loadPermanently, loadWithKoffi } from './library.ts';

/** Paths below the `nvidia` folder. Each library follows its dependencies. */
export const cudaLibraryPaths = [
  'cuda_runtime/lib/libcudart.so.12',
  'nvjitlink/lib/libnvJitLink.so.12',
  'cuda_nvrtc/lib/libnvrtc-builtins.so.12.9',
  'cuda_nvrtc/lib/libnvrtc.so.12',
  'cublas/lib/libcublasLt.so.12',
  'cublas/lib/libcublas.so.12',
  'cufft/lib/libcufft.so.11',
  'cusparse/lib/libcusparse.so.12',
  'cusolver/lib/libcusolver.so.11',
  'cudnn/lib/libcudnn_graph.so.9',
  'cudnn/lib/libcudnn_ops.so.9',
  'cudnn/lib/libcudnn_cnn.so.9',
  'cudnn/lib/libcudnn_adv.so.9',
  'cudnn/lib/libcudnn_heuristic.so.9',
  'cudnn/lib/libcudnn_engines_precompiled.so.9',
  'cudnn/lib/libcudnn_engines_runtime_compiled.so.9',
  'cudnn/lib/libcudnn.so.9',
] as const;

/** Files with which TensorFlow compiles some kernels at run time. */
const compilerPaths = ['cuda_nvcc/bin/ptxas', 'cuda_nvcc/nvvm/libdevice/libdevice.10.bc'];

/** Whether this is TensorFlow's CUDA build. `tensorflow` is the path of its library, here and below. */
export function isCudaBuild(tensorflow: string): boolean {
  return existsSync(nvidiaPath(tensorflow));
}

/** The folder with the pinned ptxas and libdevice; null for the CPU build. */
export function cudaCompilerFolder(tensorflow: string | null): string | null {
  return tensorflow !== null && isCudaBuild(tensorflow) ? nvidiaPath(tensorflow, 'cuda_nvcc') : null;
}

/** Full paths of the NVIDIA libraries in load order; none for the CPU build. */
export function cudaLibraryFiles(tensorflow: string): string[] {
  return isCudaBuild(tensorflow) ? cudaLibraryPaths.map((name) => nvidiaPath(tensorflow, name)) : [];
}

/** Loads the NVIDIA libraries. Throws an error that names the file if one is missing or does not load. */
export function loadCudaLibraries(tensorflow: string): void {
  if (!isCudaBuild(tensorflow)) return;
  const missing = compilerPaths.map((name) => nvidiaPath(tensorflow, name)).find((file) => !existsSync(file));
  if (missing) throw new Error(`${missing} is missing`);
  for (const file of cudaLibraryFiles(tensorflow)) loadPermanently(file);
}

/** Runs the library check that TensorFlow runs before it accepts any GPU. It needs neither a GPU nor a driver. */
export function passesLibraryCheck(tensorflow: string): boolean {
  const symbol = '_ZN3tsl8internal9DsoLoader26MaybeTryDlopenGPULibrariesEv';
  // An absl::Status is 1 for OK. Depending on the compiler it is returned in a register or through this pointer.
  const status = new BigUint64Array(1);
  const returned = loadWithKoffi(tensorflow)(`uint64_t ${symbol}(void *status)`)(status);
  return Number(status[0] || returned) === 1;
}

function nvidiaPath(tensorflow: string, name = ''): string {
  return path.join(path.dirname(tensorflow), '..', 'nvidia', name);
}
