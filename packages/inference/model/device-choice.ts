// Resolves `--engine` and `--gpus` for commands that run a model, and installs the engine. By default a usable GPU is
// used, unless that would download TensorFlow's CUDA build next to a CPU build that is already installed.

import { type EngineKind, installedImage } from '@thaw/common/environment/installed-image.ts';
import { isTensorflowAvailable, tensorflowLibrary } from '@thaw/common/environment/tensorflow-library.ts';
import { ThawError, toThawError } from '@thaw/common/errors/thaw-error.ts';
import { isCudaBuild } from '@thaw/engine/tensorflow/cuda-libraries.ts';
import { loaderEnvironment } from '@thaw/tasks/modalities/loader-layout.ts';
import { engineComponents, ensureComponents } from '@thaw/terminal/command/ensure-components.ts';
import { assignGpus, availableGpu } from '@thaw/terminal/command/trainer-gpus.ts';
import type { World } from '@thaw/terminal/command/world.ts';
import { plainText } from '@thaw/terminal/display-width.ts';
import { writeText } from '@thaw/terminal/write-text.ts';
import { InvalidArgumentError, Option } from 'commander';
import { chosenTensorflow } from '../../setup/locations.mjs';
import { tensorflowGpu } from '../../setup/pins.mjs';
import { chosenEngine, type EngineChoice } from './engine-choice.ts';

export interface DeviceChoice {
  readonly engine: EngineChoice;
  /** 0 or 1; absent to use a GPU if there is one. */
  readonly gpus?: number | undefined;
  /** Absent to compile the model if the run is long enough. */
  readonly compile?: boolean | undefined;
}

export interface Device {
  readonly engine: EngineKind;
  readonly gpus: number;
  /** The environment of the inference processes. */
  readonly env: NodeJS.ProcessEnv;
}

/** TensorFlow's build. `cpuImage` is the CPU build in a container image, where nothing is downloaded. */
export type Build = 'cuda' | 'cpu' | 'cpuImage' | 'none';

type Machine = Pick<World, 'env' | 'stderr' | 'cacheDirectory'>;

export function inferenceGpusOption(): Option {
  const description = '1 to run on a GPU, 0 on the CPU (default: a GPU if one is usable)';
  return new Option('--gpus <n>', description).argParser((text) => {
    if (text === '0' || text === '1') return Number(text);
    throw new InvalidArgumentError(`found "${text}"; expected 0 or 1; CUDA_VISIBLE_DEVICES selects the GPU`);
  });
}

export const compileOption = (): Option =>
  new Option('--compile', 'on a GPU, compile the model in bfloat16 (default: in long runs)');
export const noCompileOption = (): Option => new Option('--no-compile', 'never compile the model');

/** Chooses the device and downloads its engine if necessary. Throws EngineUnavailable or SetupMissing. */
export async function prepareDevice(choice: DeviceChoice, world: Machine): Promise<Device> {
  const device = chosenDevice(choice, world);
  await ensureComponents(engineComponents(device.engine, device.gpus), world.env);
  return device;
}

/** Throws EngineUnavailable if `--gpus 1` cannot be satisfied. */
export function chosenDevice(choice: DeviceChoice, world: Machine, buildOf = tensorflowBuild): Device {
  const { env, stderr } = world;
  if (choice.gpus === 1) {
    requireGpuEngine(choice);
    return onGpu(requiredGpu(env, buildOf(env)), world);
  }
  const onCpu = { engine: chosenEngine(choice.engine, world), gpus: 0, env };
  const gpu = choice.gpus === undefined && onCpu.engine === 'tensorflow' ? availableGpu(env) : null;
  if (!gpu) return onCpu;
  const [name, build] = [plainText(gpu.name), buildOf(env)];
  if (build === 'cuda') {
    writeText(stderr, `running on the ${name}; --gpus 0 uses the CPU\n`);
    return onGpu(gpu.uuid, world);
  }
  const remedy = `add --gpus 1 to download TensorFlow with CUDA and use the ${name}`;
  writeText(stderr, `warning: running on the CPU; ${build === 'cpu' ? remedy : withoutCuda[build]}\n`);
  return onCpu;
}

/** Throws EngineUnavailable if `--gpus 1` contradicts `--engine`. */
export function requireGpuEngine({ engine, gpus }: Partial<DeviceChoice>): void {
  if (gpus === 1 && (engine === 'wasm' || engine === 'cpu')) refuse(`--engine ${engine} uses no GPU`);
}

const withoutCuda = {
  cpuImage: 'this image has the CPU build of TensorFlow (see `thaw k8s images build --gpu`)',
  none: 'TensorFlow is not available on this machine',
} as const;

function requiredGpu(env: NodeJS.ProcessEnv, build: Build): string {
  if (build === 'cpuImage' || build === 'none') refuse(withoutCuda[build]);
  try {
    return assignGpus(1, env)[0] as string;
  } catch (thrown) {
    const { data, message } = toThawError(thrown);
    return refuse(String(data.reason ?? message));
  }
}

function refuse(reason: string): never {
  throw new ThawError('EngineUnavailable', `--gpus 1: ${reason}; use --gpus 0 to run on the CPU`, { data: { reason } });
}

/** THAW_CACHE lets the driver reuse the kernels that it compiled for trainers. */
function onGpu(id: string, { env, cacheDirectory }: Machine): Device {
  const variables = { ...loaderEnvironment, ...env, THAW_CACHE: cacheDirectory, CUDA_VISIBLE_DEVICES: id };
  return { engine: 'tensorflow', gpus: 1, env: variables };
}

/** The installed build or, if there is none yet, the build that any command would download. */
function tensorflowBuild(env: NodeJS.ProcessEnv): Build {
  if (!isTensorflowAvailable()) return 'none';
  if (installedImage() === null) return chosenTensorflow(env) === tensorflowGpu ? 'cuda' : 'cpu';
  const library = tensorflowLibrary();
  return library !== null && isCudaBuild(library) ? 'cuda' : 'cpuImage';
}
