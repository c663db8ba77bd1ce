// Reads the memory use and utilization of this trainer's GPU from NVML, the library behind nvidia-smi. The values
// cover the whole device, including other processes. Monitoring never fails a job: an unavailable value is null.
//
// A faulty GPU can block NVML forever, so its calls never run on the comms thread, which has to end a hung trainer.

import { setTimeout as delay } from 'node:timers/promises';
import { promisify } from 'node:util';
import { loadKoffi } from '@thaw/engine/load-koffi.ts';

export interface GpuReading {
  readonly memory: { readonly usedBytes: number; readonly totalBytes: number } | null;
  /** Fraction of NVML's last sample period in which a kernel ran. MIG instances do not support it. */
  readonly utilization: number | null;
}

/** Resolves with null if NVML is unavailable or does not respond. */
export type GpuMonitor = () => Promise<GpuReading | null>;

type Functions = (declaration: string) => (...args: unknown[]) => Promise<unknown>;

const success = 0;
/** Well below Prometheus' scrape timeout of 10 s. */
const readMilliseconds = 3000;

/** Opens the GPU that TensorFlow uses, after TensorFlow has initialized CUDA. Calls `unavailable` if that fails. */
export function openGpuMonitor(
  unavailable: (reason: string) => void,
  { load = loadForThreadPool, milliseconds = readMilliseconds } = {},
): GpuMonitor {
  const opened = openReader(load).catch((thrown: unknown) => {
    unavailable(String(thrown));
    return null;
  });
  let pending: Promise<GpuReading | null> | null = null;
  // Readers share the pending call, so that a blocked NVML holds only one thread of the pool.
  return () => {
    pending ??= opened
      .then((read) => read?.() ?? null)
      .finally(() => {
        pending = null;
      });
    return Promise.race([pending, delay(milliseconds, null, { ref: false })]);
  };
}

async function openReader(load: (file: string) => Functions): Promise<() => Promise<GpuReading>> {
  const nvml = load('libnvidia-ml.so.1');
  check('nvmlInit', await nvml('int nvmlInit_v2()')());
  const device = await deviceHandle(nvml, await cudaUuid(load('libcuda.so.1')));
  const getMemory = nvml('int nvmlDeviceGetMemoryInfo(uintptr_t device, void *memory)');
  const getRates = nvml('int nvmlDeviceGetUtilizationRates(uintptr_t device, void *rates)');
  return async () => {
    const bytes = new BigUint64Array(3); // nvmlMemory_t: total, free, used
    const percent = new Uint32Array(2); // nvmlUtilization_t: gpu, memory
    const hasMemory = (await getMemory(device, bytes)) === success;
    const hasRates = (await getRates(device, percent)) === success;
    return {
      memory: hasMemory ? { usedBytes: Number(bytes[2]), totalBytes: Number(bytes[0]) } : null,
      utilization: hasRates ? Number(percent[0]) / 100 : null,
    };
  };
}

/** The UUID of CUDA's first device. An index would not do: NVML ignores CUDA_VISIBLE_DEVICES and has its own order. */
async function cudaUuid(cuda: Functions): Promise<string> {
  const [device, uuid] = [new Int32Array(1), Buffer.alloc(16)];
  check('cuDeviceGet', await cuda('int cuDeviceGet(void *device, int ordinal)')(device, 0));
  // Under MIG, version 2 identifies the instance rather than its parent GPU.
  check('cuDeviceGetUuid', await cuda('int cuDeviceGetUuid_v2(void *uuid, int device)')(uuid, device[0]));
  return uuid.toString('hex').replace(/^(.{8})(.{4})(.{4})(.{4})/, '$1-$2-$3-$4-');
}

async function deviceHandle(nvml: Functions, uuid: string): Promise<bigint> {
  const find = nvml('int nvmlDeviceGetHandleByUUID(const char *uuid, void *device)');
  const handle = Buffer.alloc(8);
  for (const prefix of ['GPU', 'MIG']) {
    if ((await find(`${prefix}-${uuid}`, handle)) === success) return handle.readBigUInt64LE();
  }
  throw new Error(`NVML has no device with UUID ${uuid}`);
}

function check(call: string, status: unknown): void {
  if (status !== success) throw new Error(`${call} failed with status ${status}`);
}

function loadForThreadPool(file: string): Functions {
  const library = loadKoffi().load(file);
  return (declaration) => promisify(library.func(declaration).async) as ReturnType<Functions>;
}
