// Builds the null driver, and an engine folder with TensorFlow's real CUDA build and stand-ins for NVIDIA's libraries.
// The stand-ins have the paths of the real libraries, so TensorFlow has to find them in the same way.

import { execFile } from 'node:child_process';
import { createHash } from 'node:crypto';
import { existsSync } from 'node:fs';
import { copyFile, mkdir, readdir, readFile, rename, rm, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { promisify } from 'node:util';
import { cudaLibraryPaths } from '@thaw/engine/tensorflow/cuda-libraries.ts';
import { unpackWheel } from '../../packages/setup/engine.mjs';
import { cacheDirectory, engineDirectory, repositoryRoot } from '../../packages/setup/locations.mjs';
import { withLock } from '../../packages/setup/lock.mjs';
import { cudaLibraries, tensorflowGpu } from '../../packages/setup/pins.mjs';
import { run, timed } from '../../packages/setup/run.mjs';

export interface NullDriver {
  /** Replaces the `engine` folder of a cache. */
  readonly engines: string;
  /** Contains libcuda, NVML and nvidia-smi. */
  readonly driver: string;
}

const sources = path.join(repositoryRoot, 'test/gpu/driver');

/** Downloads (600 MB) and compiles whatever is missing, next to the real cache folder and never inside it. */
export async function buildNullDriver(): Promise<NullDriver> {
  const root = `${cacheDirectory(process.env)}-null-gpu`;
  const engine = engineDirectory({ THAW_CACHE: root, THAW_TENSORFLOW_GPU: '1' });
  const driver = path.join(root, `driver-${await sourceDigest()}`);
  await withLock(root, async () => {
    await buildOnce(engine, (folder) => timed('TensorFlow with CUDA, for the null driver', () => download(folder)));
    await buildOnce(driver, (folder) => compileDriver(folder, engine));
    for (const name of cudaLibraryPaths) await compileStandIn(path.join(engine, 'nvidia', name), driver);
  });
  return { engines: path.dirname(engine), driver };
}

async function sourceDigest(): Promise<string> {
  const hash = createHash('sha256').update(tensorflowGpu.version);
  for (const name of (await readdir(sources)).sort()) hash.update(await readFile(path.join(sources, name)));
  return hash.digest('hex').slice(0, 12);
}

async function buildOnce(target: string, build: (folder: string) => Promise<void>): Promise<void> {
  if (existsSync(target)) return;
  const partial = `${target}.part`;
  await rm(partial, { recursive: true, force: true });
  await mkdir(partial, { recursive: true });
  await build(partial);
  await rename(partial, target);
}

/** Downloads TensorFlow, and the real ptxas and libdevice with which it compiles kernels at run time. */
async function download(engine: string): Promise<void> {
  await unpackWheel(tensorflowGpu, engine, ['tensorflow/libtensorflow_']);
  for (const pin of cudaLibraries) if (pin.package.includes('nvcc')) await unpackWheel(pin, engine, ['nvidia/']);
}

async function compileDriver(folder: string, engine: string): Promise<void> {
  const fallbacks = path.join(folder, 'fallbacks.c');
  await writeFile(fallbacks, await fallbackFunctions(path.join(engine, 'tensorflow')));
  const files = (await readdir(sources)).filter((name) => name.endsWith('.c')).map((name) => path.join(sources, name));
  const flags = ['-O1', '-Wall', '-pthread', '-Wl,-Bsymbolic,-z,nodelete'];
  await compileLibrary(path.join(folder, 'libcuda.so.1'), [...flags, ...files, fallbacks]);
  await compileStandIn(path.join(folder, 'libnvidia-ml.so.1'), folder);
  await copyFile(path.join(sources, 'nvidia-smi'), path.join(folder, 'nvidia-smi'));
}

/** C source in which every NVIDIA function that TensorFlow can call succeeds, unless the driver defines it. */
async function fallbackFunctions(tensorflow: string): Promise<string> {
  const args = ['-D', '--defined-only', ...(await readdir(tensorflow))];
  const { stdout } = await promisify(execFile)('nm', args, { cwd: tensorflow, maxBuffer: 2 ** 29 });
  const names = new Set(stdout.match(/(?<= T )(__cuda|cu|cuda|cublas|cudnn|cusolver|cusparse|cufft|nvml)[A-Z]\w*/g));
  const functions = [...names].map(
    (name) => `__attribute__((weak)) int ${name}(void) { return tally("other ${name}", 0), 0; }`,
  );
  return ['void tally(const char *name, double amount);', ...functions, ''].join('\n');
}

/** A stand-in is an empty library that depends on libcuda, where dlsym() then finds its functions. */
async function compileStandIn(file: string, driver: string): Promise<void> {
  if (existsSync(file)) return;
  await mkdir(path.dirname(file), { recursive: true });
  await compileLibrary(file, ['-xc', '/dev/null', '-xnone', '-Wl,--no-as-needed', path.join(driver, 'libcuda.so.1')]);
}

async function compileLibrary(file: string, args: readonly string[]): Promise<void> {
  const missing = 'the null driver needs a C compiler. Debian: apt-get install gcc libc6-dev';
  await run('cc', ['-shared', '-fPIC', `-Wl,-soname,${path.basename(file)}`, '-o', file, ...args], { missing });
}
