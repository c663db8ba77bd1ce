// Describes a GPU for the engine class. NVIDIA guarantees bitwise identical results only for the same architecture,
// number of multiprocessors, library versions and math mode; the driver matters because it compiles kernels.

import { readFile } from 'node:fs/promises';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { gpuProblem } from '../../setup/gpus.mjs';

/** Loads a library and looks up its functions by their C declarations. */
export type LoadFunctions = (file: string) => (declaration: string) => (...args: unknown[]) => unknown;

/** Numbers of a CUdevice_attribute. */
const attributes = { multiprocessors: 16, major: 75, minor: 76 } as const;
/** Numbers of a libraryPropertyType_t: major, minor, patch. */
const versionParts = [0, 1, 2];
const nameBytes = 100;
const driverFile = '/proc/driver/nvidia/version';

/** The first major compute capability with TF32 (Ampere). */
const tf32Capability = 8;

/**
 * Returns, for example, `NVIDIA H100 PCIe, compute capability 9.0, 114 multiprocessors, driver 570.86.15, cuBLAS 12.9.3,
 * cuDNN 9.10.2, TF32`. Throws EngineUnavailable for an unsupported GPU or driver.
 */
export async function describeGpu(
  load: LoadFunctions,
  { allowsTf32, driverInfo = driverText() }: { readonly allowsTf32: boolean; readonly driverInfo?: Promise<string> },
): Promise<string> {
  const cuda = load('libcuda.so.1');
  const queryInt = (declaration: string, ...args: unknown[]): number => {
    const found = new Int32Array(1);
    cuda(declaration)(found, ...args);
    return found[0] as number;
  };
  // The first GPU that this process may see is the one that TensorFlow computes on.
  const device = queryInt('int cuDeviceGet(_Out_ int *device, int ordinal)', 0);
  const attribute = (which: number): number =>
    queryInt('int cuDeviceGetAttribute(_Out_ int *value, int attribute, int device)', which, device);
  const name = Buffer.alloc(nameBytes);
  cuda('int cuDeviceGetName(_Out_ uint8_t *name, int bytes, int device)')(name, nameBytes, device);
  const model = name.toString('utf8').replace(/\0.*$/s, '');
  const capability = `${attribute(attributes.major)}.${attribute(attributes.minor)}`;
  const driver = /(\d+\.\d+(\.\d+)?)/.exec(await driverInfo)?.[1] ?? 'unknown';
  // Pods and `thaw join` start trainers without the check of `thaw run`.
  const reason = gpuProblem({ driver, capability });
  if (reason)
    throw new ThawError('EngineUnavailable', `trainers.gpus is 1, but ${model} cannot be used: ${reason}`, {
      data: { reason },
    });
  return [
    model,
    `compute capability ${capability}`,
    `${attribute(attributes.multiprocessors)} multiprocessors`,
    `driver ${driver}`,
    `cuBLAS ${versionOf(load('libcublas.so.12')('int cublasGetProperty(int part, _Out_ int *value)'))}`,
    `cuDNN ${versionOf(load('libcudnn.so.9')('int cudnnGetProperty(int part, _Out_ int *value)'))}`,
    ...(allowsTf32 && attribute(attributes.major) >= tf32Capability ? ['TF32'] : []),
  ].join(', ');
}

/** CU_CTX_SCHED_BLOCKING_SYNC. */
const blockingSync = 4;

/**
 * Makes a thread sleep while it waits for the GPU, instead of taking a core from the decoders. Call it before TensorFlow
 * starts, which activates the context before it would set this flag. TensorFlow reports a missing driver or GPU.
 */
export function requestBlockingSync(load: LoadFunctions): void {
  let cuda: ReturnType<LoadFunctions>;
  try {
    cuda = load('libcuda.so.1');
  } catch {
    return;
  }
  if (cuda('int cuInit(unsigned int flags)')(0) === 0)
    cuda('int cuDevicePrimaryCtxSetFlags_v2(int device, unsigned int flags)')(0, blockingSync);
}

/** TensorFlow's allocator leaves up to this much to NVIDIA's libraries (MinSystemMemory in its gpu_device.cc). */
const systemBytesMax = 1800 * 2 ** 20;

/** Returns a function that reads the memory of TensorFlow's GPU. Only what TensorFlow can allocate counts as free. */
export function gpuMemoryReader(load: LoadFunctions): () => { freeBytes: number; totalBytes: number } {
  const query = load('libcudart.so.12')('int cudaMemGetInfo(void *free, void *total)');
  return () => {
    const [free, total] = [new BigUint64Array(1), new BigUint64Array(1)];
    query(free, total);
    return { freeBytes: Math.max(0, Number(free[0]) - systemBytesMax), totalBytes: Number(total[0]) };
  };
}

function versionOf(property: (...args: unknown[]) => unknown): string {
  return versionParts
    .map((part) => {
      const value = new Int32Array(1);
      property(part, value);
      return value[0];
    })
    .join('.');
}

function driverText(): Promise<string> {
  return readFile(driverFile, 'utf8').catch(() => '');
}
