// Loads the TensorFlow library as a tfjs backend and returns its engine class. The thread count is fixed before the
// library starts, because it affects the exact results.

import { execFile } from 'node:child_process';
import { createRequire } from 'node:module';
import { promisify } from 'node:util';
import * as tf from '@tensorflow/tfjs-core';
import { installedImage } from '@thaw/common/environment/installed-image.ts';
import { missingGpuAdvice } from '@thaw/common/environment/missing-gpu-advice.ts';
import { tensorflowLibrary } from '@thaw/common/environment/tensorflow-library.ts';
import { invariant, messageOf, ThawError } from '@thaw/common/errors/thaw-error.ts';
import { engineUnavailableReason } from '../../setup/engine.mjs';
import { Device } from '../device/device.ts';
import type { EngineClass, EngineOptions } from '../engine.ts';
import { runtimeVersions } from '../runtime-versions.ts';
import { TensorflowBackend } from './backend.ts';
import { cpuFeatures } from './cpu-features.ts';
import { cudaCompilerFolder, cudaLibraryFiles, isCudaBuild, loadCudaLibraries } from './cuda-libraries.ts';
import { describeGpu, gpuMemoryReader, requestBlockingSync } from './describe-gpu.ts';
import { hasGpu } from './graph.ts';
import { registerKernels } from './kernels.ts';
import { type Library, loadLibrary, loadWithKoffi, requireSuccess } from './library.ts';
import { allowsTf32, setEnvironment } from './library-environment.ts';
import { withBfloat16Matmul } from './mixed-precision.ts';

const backendName = 'tensorflow';

/** A program that opens a session, because TensorFlow looks for devices only then. */
const loadProgram = `
const [koffi, ...files] = process.argv.slice(1);
globalThis.loaded = files.map((file) => require(koffi).load(file));
const library = loaded.at(-1);
const call = (name, ...given) => library.func(name, 'void *', given.map(() => 'void *'))(...given);
call('TF_NewSession', call('TF_NewGraph'), call('TF_NewSessionOptions'), call('TF_NewStatus'));
`;
const loadMilliseconds = 60_000;
/** The prefix of a log line: `W0000 00:00:1797902941.191889   10355 gpu_device.cc:2430] `, or with date and time. */
const prefix = /^.{0,200}?\w+\.cc:\d+\] /;
const reasonPattern = /not load dynamic library|Cannot dlopen|cuda drivers|cuInit|Ignoring visible gpu/i;
const reasonsMax = 3;

/** Registers the backend. Throws SetupMissing, or EngineUnavailable if the machine does not meet the job's needs. */
export async function loadTensorflow(options: EngineOptions): Promise<EngineClass> {
  const { threads, gpus, products, compileMode = 'off' } = options;
  invariant(
    preloadedThreads === undefined || (preloadedThreads === threads && gpus === 0),
    `TensorFlow was loaded for ${preloadedThreads} threads`,
  );
  setEnvironment(process.env, { ...options, compilerFolder: cudaCompilerFolder(tensorflowLibrary()) });
  const library = openLibrary(gpus);
  if (gpus === 0) disableSpinning(library);
  else requestBlockingSync(loadWithKoffi);
  const isOnGpu = gpus > 0 && hasGpu(library);
  if (gpus > 0 && !isOnGpu) throw await noGpu(gpus);
  // tfjs-core registers no gradients by itself; importing tfjs-layers does.
  await import('@tensorflow/tfjs-layers');
  if (!tf.findBackend(backendName)) {
    registerKernels(backendName);
    tf.registerBackend(backendName, () => new TensorflowBackend(library));
  }
  const isSimulated = !isOnGpu && hasDevice(options);
  const engineClass: EngineClass = {
    engine: 'tensorflow',
    version: `tensorflow ${library.TF_Version()}, tfjs ${tf.version_core}, ${runtimeVersions()}${isSimulated ? ', device path' : ''}`,
    device: isOnGpu ? 'GPU' : 'CPU',
    cpuFeatures: isOnGpu ? '' : cpuFeatures().join(' '),
    threads,
    gpu: isOnGpu ? await describeGpu(loadWithKoffi, { allowsTf32: allowsTf32(products) }) : '',
    ...(compileMode !== 'off' && { compileMode }),
  };
  tensorflowBackend().device = isOnGpu || isSimulated ? openDevice(library, isOnGpu) : null;
  return products === 'bfloat16' ? withBfloat16Matmul(engineClass) : engineClass;
}

/** Whether the engine keeps its tensors on a device. Tests run that path on the CPU, where its results can be checked. */
export function hasDevice({ kind, gpus }: Pick<EngineOptions, 'kind' | 'gpus'>): boolean {
  return kind === 'tensorflow' && (gpus > 0 || process.env.THAW_TEST_DEVICE_PATH === '1');
}

let device: Device | undefined;
/** The memory that the CPU reports when tests run the device path on it (THAW_TEST_DEVICE_PATH=1). */
const simulatedMemory = { freeBytes: 2 ** 30, totalBytes: 2 ** 30 };

function openDevice(library: Library, isOnGpu: boolean): Device {
  device ??= isOnGpu
    ? new Device(library, 'GPU', gpuMemoryReader(loadWithKoffi))
    : new Device(library, 'CPU', () => simulatedMemory);
  return device;
}

/** The number of threads that the library was loaded for before the job was known. */
let preloadedThreads: number | undefined;

/** Preloads the library for the CPU during idle time. Errors are ignored here; loadTensorflow() reports them. */
export async function preloadTensorflow(threads: number): Promise<void> {
  setEnvironment(process.env, { threads, gpus: 0 });
  try {
    openLibrary(0);
  } catch {
    return; // it may still be installing, or the job may use another engine
  }
  preloadedThreads = threads;
  await import('@tensorflow/tfjs-layers');
}

/** A ConfigProto: experimental.disable_thread_spinning is true. */
const withoutSpinning = Uint8Array.of(0x82, 0x01, 0x02, 0x48, 0x01);

/**
 * Disables spin-waiting in idle threads, which takes CPU time from other processes: a fifth of the total for
 * MobileNetV2 on two threads.
 */
function disableSpinning(library: Library): void {
  // TF_SetConfig does not reset the status on success, and the shared status may hold an earlier error.
  const status = library.TF_NewStatus();
  library.TF_SetConfig(library.sessionOptions, withoutSpinning, withoutSpinning.length, status);
  requireSuccess({ ...library, status });
}

let opened: Library | undefined;

function openLibrary(gpus: number): Library {
  try {
    const file = tensorflowLibrary();
    if (file === null) throw new Error(engineUnavailableReason(process.env) ?? 'the library is not installed');
    if (gpus > 0) loadCudaLibraries(file);
    opened ??= loadLibrary(file);
    return opened;
  } catch (cause) {
    const reason = messageOf(cause).split('\n')[0];
    throw new ThawError('SetupMissing', `the TensorFlow engine does not load (${reason}); run \`thaw doctor\``, {
      cause,
    });
  }
}

/** The backend, once it is loaded. */
export function tensorflowBackend(): TensorflowBackend {
  return tf.findBackend(backendName) as TensorflowBackend;
}

/** The error for a job that requests a GPU when none is visible. `data.reason` is TensorFlow's explanation, if any. */
async function noGpu(gpus: number): Promise<ThawError> {
  const isLeftOut = process.env.CUDA_VISIBLE_DEVICES === '';
  const reason = isLeftOut ? 'no GPU is left for this trainer' : await whyNoGpu(process.env);
  const library = tensorflowLibrary();
  const hasCuda = library !== null && isCudaBuild(library);
  const advice = missingGpuAdvice({ isImage: !isLeftOut && installedImage() !== null, hasCuda });
  return new ThawError(
    'EngineUnavailable',
    `trainers.gpus is ${gpus}, but TensorFlow sees no GPU${reason ? ` (${reason})` : ''}; ${advice}`,
    { data: { reason: reason ?? undefined } },
  );
}

/**
 * Finds out why TensorFlow sees no GPU. It logs the reason only to stderr while loading, at a level that trainers
 * suppress, so the library is loaded again in a child process whose stderr is captured. Returns TensorFlow's reasons,
 * or null if it logs none, as in a CPU build. `koffi` is the path of the FFI package.
 */
export async function whyNoGpu(
  environment: NodeJS.ProcessEnv,
  library = tensorflowLibrary(),
  koffi = createRequire(import.meta.url).resolve('koffi'),
): Promise<string | null> {
  if (library === null) return null;
  const args = ['-e', loadProgram, koffi, ...cudaLibraryFiles(library), library];
  // TensorFlow names a missing library only in its verbose log.
  const env = { ...environment, TF_CPP_MIN_LOG_LEVEL: '0', TF_CPP_VMODULE: 'dso_loader=1' };
  const load = promisify(execFile)(process.execPath, args, { env, timeout: loadMilliseconds });
  // The process may end with an error, and has written its reasons by then.
  const { stderr = '' } = await load.catch((failed: { readonly stderr?: string }) => failed);
  const reasonLines = stderr.split('\n').filter((line) => reasonPattern.test(line));
  const sentences = reasonLines.map((line) => line.replace(prefix, '').split('. ')[0]?.replace(/\.$/, ''));
  return [...new Set(sentences)].slice(0, reasonsMax).join('; ') || null;
}
