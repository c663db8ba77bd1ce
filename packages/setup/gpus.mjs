// Lists this machine's NVIDIA GPUs with nvidia-smi, and decides which of them TensorFlow can use.

import { execFileSync } from 'node:child_process';

/**
 * The oldest driver for each range of compute capabilities, newest range first. CUDA 12 needs 525. Many of TensorFlow's
 * kernels reach Hopper only as PTX 8.5, which the driver compiles from 555 on. Blackwell needs the driver of CUDA 12.9.
 */
const minimumDrivers = [
  { capability: 10, driver: 575 },
  { capability: 9, driver: 555 },
  { capability: 0, driver: 525 },
];
/** Compute capabilities that TensorFlow and the pinned NVIDIA libraries have kernels for. */
const capabilities = { from: 6, below: 13, text: '6.0 (Pascal) to 12.x (Blackwell)' };

/** Timeout of nvidia-smi. A driver that takes longer is treated as absent. */
const timeoutMilliseconds = 20_000;
/** After its timeout, execFileSync still waits for the exit. A shell exits even if nvidia-smi hangs in the driver. */
const queryScript = `nvidia-smi "$@" & trap 'kill -9 $!; exit 1' TERM INT; wait $!`;
/** The shell's exit status if it finds no such program. */
const notFound = 127;

/**
 * @typedef {object} Gpu
 * @property {string} uuid `GPU-…`, as CUDA_VISIBLE_DEVICES accepts it
 * @property {string} driver driver version
 * @property {string} name
 * @property {string | null} capability compute capability, such as `9.0`; null if the driver does not report it
 * @property {number | null} memoryBytes total memory; null if the driver does not report it
 */

/**
 * All GPUs of this machine; none if nvidia-smi is missing or fails.
 * @param {NodeJS.ProcessEnv} env
 * @returns {Gpu[]}
 */
export function listGpus(env) {
  if (!env.PATH) return []; // execFile would search a default path
  const fields = ['uuid', 'driver_version', 'name'];
  try {
    return query(env, [...fields, 'compute_cap', 'memory.total']).map(parseGpu);
  } catch (error) {
    if (error.status === notFound || error.code === 'ETIMEDOUT') return [];
  }
  try {
    return query(env, fields).map(parseGpu); // drivers before 510 reject compute_cap
  } catch {
    return [];
  }
}

/**
 * The devices that a process may use, in order: those in CUDA_VISIBLE_DEVICES, or all GPUs if it is unset. `gpu` is null
 * for an id that nvidia-smi does not list, such as a MIG instance.
 * @param {NodeJS.ProcessEnv} env
 * @returns {{ id: string, gpu: Gpu | null }[]}
 */
export function visibleDevices(env) {
  const gpus = listGpus(env);
  if (env.CUDA_VISIBLE_DEVICES === undefined) return gpus.map((gpu) => ({ id: gpu.uuid, gpu }));
  const ids = env.CUDA_VISIBLE_DEVICES.split(',').map((id) => id.trim());
  // CUDA ignores everything from the first invalid id on.
  const end = ids.findIndex((id) => !/^(\d+$|GPU-|MIG-)/.test(id));
  // CUDA numbers GPUs by speed and nvidia-smi by bus, so a number identifies the model only if all are the same.
  const sameNumbers = env.CUDA_DEVICE_ORDER === 'PCI_BUS_ID' || gpus.every(({ name }) => name === gpus[0]?.name);
  return ids.slice(0, end === -1 ? undefined : end).map((id) => ({
    id,
    gpu: gpus.find(({ uuid }, index) => uuid.startsWith(id) || (sameNumbers && id === String(index))) ?? null,
  }));
}

/**
 * The visible GPUs that are known to be supported.
 * @param {NodeJS.ProcessEnv} env
 * @returns {Gpu[]}
 */
export function usableGpus(env) {
  return visibleDevices(env).flatMap(({ gpu }) => (gpu !== null && gpuProblem(gpu) === null ? [gpu] : []));
}

/** Why TensorFlow cannot use a GPU; null if it can. @param {Pick<Gpu, 'driver' | 'capability'>} gpu */
export function gpuProblem({ driver, capability }) {
  const number = Number(capability);
  if (capability !== null && (number < capabilities.from || number >= capabilities.below)) {
    return `compute capability ${capability} is not supported, only ${capabilities.text}`;
  }
  const minimum = minimumDrivers.find((range) => number >= range.capability)?.driver ?? 0;
  return Number.parseInt(driver, 10) < minimum
    ? `driver ${driver} is too old, this GPU needs ${minimum} or newer`
    : null;
}

/** @param {NodeJS.ProcessEnv} env @param {string[]} fields */
function query(env, fields) {
  const args = [`--query-gpu=${fields.join(',')}`, '--format=csv,noheader'];
  const options = { env, encoding: 'utf8', stdio: ['ignore', 'pipe', 'ignore'], timeout: timeoutMilliseconds };
  const lines = execFileSync('/bin/sh', ['-c', queryScript, 'sh', ...args], options)
    .trim()
    .split('\n');
  return lines.filter((line) => line !== '').map((line) => line.split(',').map((value) => value.trim()));
}

/** @param {string[]} values @returns {Gpu} */
function parseGpu([uuid = '', driver = '', name = '', capability = '', memory = '']) {
  return {
    uuid,
    driver,
    name,
    capability: /^\d+\.\d+$/.test(capability) ? capability : null,
    memoryBytes: /^\d+ MiB$/.test(memory) ? Number.parseInt(memory, 10) * 2 ** 20 : null,
  };
}
