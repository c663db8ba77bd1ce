// Assigns a GPU to each trainer of a local run. TensorFlow uses the first GPU that it sees, so each trainer sees only
// its own.

import { existsSync } from 'node:fs';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { plural } from '@thaw/common/text/number-text.ts';
import { engineUnavailableReason } from '../../setup/engine.mjs';
import { type Gpu, gpuProblem, usableGpus, visibleDevices } from '../../setup/gpus.mjs';

/** The driver's control device. Some containers have it without having nvidia-smi. */
const controlDevice = '/dev/nvidiactl';

/**
 * The ids, for CUDA_VISIBLE_DEVICES, of all GPUs that trainers can use. Throws EngineUnavailable if there are fewer than
 * `trainers`. `field` is the location of trainers.gpus for that error.
 */
export function assignGpus(trainers: number, env: NodeJS.ProcessEnv, field = 'trainers.gpus'): readonly string[] {
  const refuse = (need: string, reason: string, remedy: string): never => {
    throw new ThawError('EngineUnavailable', `${field}: ${need}, but ${reason}; ${remedy}`, { data: { reason } });
  };
  if (env.THAW_TENSORFLOW_GPU === '0') {
    refuse(
      'the job needs a GPU',
      'THAW_TENSORFLOW_GPU=0 selects the CPU build of TensorFlow',
      'unset it, or use --gpus 0',
    );
  }
  const named = env.CUDA_VISIBLE_DEVICES;
  const devices = visibleDevices(env);
  if (devices.length === 0 && named === undefined && existsSync(controlDevice)) devices.push({ id: '0', gpu: null });
  const ids = devices.filter(({ gpu }) => !gpu || !gpuProblem(gpu)).map(({ id }) => id);
  if (trainers <= ids.length) return ids;
  const problems = new Set(
    devices.flatMap(({ gpu }) => (gpu && gpuProblem(gpu) ? [` (${gpu.name}: ${gpuProblem(gpu)})`] : [])),
  );
  const source = named === undefined ? 'nvidia-smi lists' : `CUDA_VISIBLE_DEVICES=${named} selects`;
  const found = `${source} ${ids.length === 0 ? 'no usable GPU' : plural(ids.length, 'usable GPU')}${[...problems].join('')}`;
  if (ids.length === 0) return refuse('the job needs a GPU', found, 'use --gpus 0 to train on the CPU');
  return refuse(
    `${trainers} trainers need one GPU each`,
    found,
    `use --trainers ${ids.length}, which gives the same result`,
  );
}

/** Environment of the trainer with this index. A trainer added by `thaw scale` may find no GPU left. */
export function gpuEnvironment(ids: readonly string[], index: number): NodeJS.ProcessEnv {
  return { CUDA_VISIBLE_DEVICES: ids[index] ?? '' };
}

/** The first GPU that a job with `gpus: 1` would train on; null if there is none, or the user has ruled GPUs out. */
export function availableGpu(env: NodeJS.ProcessEnv): Gpu | null {
  return availableGpus(env)[0] ?? null;
}

/** The GPUs that one job can use together. Trainers take them in order, and each needs its own of the same model. */
export function availableGpus(env: NodeJS.ProcessEnv): readonly Gpu[] {
  if (env.THAW_TENSORFLOW_GPU === '0' || engineUnavailableReason(env) !== null) return [];
  const gpus = usableGpus(env);
  const end = gpus.findIndex(
    ({ name, uuid }, index) => name !== gpus[0]?.name || gpus.slice(0, index).some((other) => other.uuid === uuid),
  );
  return end === -1 ? gpus : gpus.slice(0, end);
}
