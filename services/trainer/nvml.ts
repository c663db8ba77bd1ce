// Reads the memory use and utilization of this trainer's GPU from NVML, the library behind nvidia-smi. The values
// cover the whole device, including other processes. Monitoring never fails a job: an unavailable value is null.

import type { LoadFunctions } from './engine/tensorflow/describe-gpu.ts';
import { loadWithKoffi } from './engine/tensorflow/library.ts';

export interface GpuMonitor {
  memory(): { readonly usedBytes: number; readonly totalBytes: number } | null;
  /** Fraction of NVML's last sample period in which a kernel ran. MIG instances do not support it. */
  utilization(): number | null;
}

const success = 0;

/** Opens the GPU that TensorFlow uses, after TensorFlow has initialized CUDA. Calls `unavailable` if that fails. */
export function openGpuMonitor(unavailable: (reason: string) => void, load = loadWithKoffi): GpuMonitor | null {
  try {
    const nvml = load('libnvidia-ml.so.1');
    check('nvmlInit', nvml('int nvmlInit_v2()')());
    const device = deviceHandle(nvml, cudaUuid(load));
    const getMemory = nvml('int nvmlDeviceGetMemoryInfo(uintptr_t device, void *memory)');
    const getRates = nvml('int nvmlDeviceGetUtilizationRates(uintptr_t device, void *rates)');
    return {
      memory() {
        const bytes = new BigUint64Array(3); // nvmlMemory_t: total, free, used
        if (getMemory(device, bytes) !== success) return null;
        return { usedBytes: Number(bytes[2]), totalBytes: Number(bytes[0]) };
      },
      utilization() {
        const percent = new Uint32Array(2); // nvmlUtilization_t: gpu, memory
        return getRates(device, percent) === success ? Number(percent[0]) / 100 : null;
      },
    };
  } catch (thrown) {
    unavailable(String(thrown));
    return null;
  }
}

/** The UUID of CUDA's first device. An index would not do: NVML ignores CUDA_VISIBLE_DEVICES and has its own order. */
function cudaUuid(load: LoadFunctions): string {
  const cuda = load('libcuda.so.1');
  const [device, uuid] = [new Int32Array(1), Buffer.alloc(16)];
  check('cuDeviceGet', cuda('int cuDeviceGet(void *device, int ordinal)')(device, 0));
  // Under MIG, version 2 identifies the instance rather than its parent GPU.
  check('cuDeviceGetUuid', cuda('int cuDeviceGetUuid_v2(void *uuid, int device)')(uuid, device[0]));
  return uuid.toString('hex').replace(/^(.{8})(.{4})(.{4})(.{4})/, '$1-$2-$3-$4-');
}

function deviceHandle(nvml: ReturnType<LoadFunctions>, uuid: string): bigint {
  const find = nvml('int nvmlDeviceGetHandleByUUID(const char *uuid, void *device)');
  const handle = Buffer.alloc(8);
  if (['GPU', 'MIG'].some((prefix) => find(`${prefix}-${uuid}`, handle) === success)) return handle.readBigUInt64LE();
  throw new Error(`NVML has no device with UUID ${uuid}`);
}

function check(call: string, status: unknown): void {
  if (status !== success) throw new Error(`${call} failed with status ${status}`);
}
