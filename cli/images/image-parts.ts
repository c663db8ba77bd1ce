// Lays out an image's third-party dependencies ("parts"): engine, npm packages, nats-server, ffmpeg, their
// licenses and the digits example.

import { createHash } from 'node:crypto';
import { existsSync, readFileSync } from 'node:fs';
import { cp, mkdir, readFile, rename, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import { hubEnvironment } from '@thaw/common/environment/hub-environment.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { withTemporaryFolder } from '@thaw/common/system/write-file.ts';
import { exampleDigits } from '@thaw/datasets/examples/digits.ts';
import { cudaLibraryPaths } from '@thaw/engine/tensorflow/cuda-libraries.ts';
import { packSnapshot } from '@thaw/fetching/hub/pack-snapshot.ts';
import { exampleModelSource } from '@thaw/fetching/packages/shipped.ts';
import { hubModelFiles } from '@thaw/models/hub/hub-model.ts';
import { nsfwMobileNet } from '@thaw/models/sources/example-model.ts';
import { engineUnavailableReason } from '../../packages/setup/engine.mjs';
import {
  cacheDirectory,
  cachedFfmpeg,
  cachedNatsServer,
  engineDirectory,
  natsServerPath,
  repositoryRoot,
} from '../../packages/setup/locations.mjs';
import { engineNotices } from '../../packages/setup/notices.mjs';
import { run } from '../../packages/setup/run.mjs';
import { partsContainerfile } from './containerfile.ts';
import { copyOne, copyRuntimeFiles, linkOrCopy } from './copy-files.ts';
import type { ImageContents } from './image-list.ts';

/** Increment this when the layout changes. */
const layoutVersion = 7;
const baseCheck = fileURLToPath(new URL('./check-base.cjs', import.meta.url));
/** The texts that the wheels of ffmpeg and nats-server, and the package of libvips, do not provide. */
const licenses = fileURLToPath(new URL('./licenses', import.meta.url));

interface PackageFile {
  readonly version?: string;
  readonly dependencies?: Readonly<Record<string, string>>;
  /** Optional dependencies, of which npm installs those that fit the platform. */
  readonly optionalDependencies?: Readonly<Record<string, string>>;
}

interface InstalledPackage {
  readonly folder: string;
  /** The package's path relative to the image root: `node_modules/a/node_modules/b`. */
  readonly installPath: string;
  readonly version: string;
}

/** Returns a 16-digit hex key that changes whenever the image's dependencies change. */
export async function partsKey(image: ImageContents, env: NodeJS.ProcessEnv): Promise<string> {
  const packages = packageClosure(repositoryRoot, image.packages).map(
    ({ installPath, version }) => `${installPath}@${version}`,
  );
  const keyInputs = [layoutVersion, image.name, packages, natsServer(env), cachedFfmpeg(env), engineOf(image, env)];
  const key = createHash('sha256').update(JSON.stringify(keyInputs)).update(containerfileOf(image, env));
  return key
    .update(await readFile(baseCheck))
    .update(await readFile(path.join(licenses, 'NOTICE.txt')))
    .digest('hex')
    .slice(0, 16);
}

function containerfileOf(image: ImageContents, env: NodeJS.ProcessEnv): string {
  return partsContainerfile(layersOf(image, env), hasCuda(image, env) ? cudaLibraryPaths : []);
}

/** Whether the image gets TensorFlow's CUDA build and the NVIDIA libraries. */
export function hasCuda(image: ImageContents, env: NodeJS.ProcessEnv): boolean {
  const engine = engineOf(image, env);
  return engine !== null && existsSync(path.join(engine, 'nvidia'));
}

/** Folders of the context that become a layer each. */
function layersOf(image: ImageContents, env: NodeJS.ProcessEnv): string[] {
  // The layer shared by both images comes first, so that it is pulled and stored once.
  return ['video', ...(engineOf(image, env) === null ? [] : ['engine']), ...cudaLayersOf(image, env), 'packages'];
}

/** NVIDIA's large packages get a layer each, because a node downloads several layers at once, and retries each by itself. */
function cudaLayersOf(image: ImageContents, env: NodeJS.ProcessEnv): string[] {
  const engine = engineOf(image, env);
  const largePackages = ['cudnn', 'cublas', 'cusolver', 'cusparse', 'cufft'];
  return largePackages.filter((name) => engine !== null && existsSync(path.join(engine, 'nvidia', name)));
}

export async function writeParts(image: ImageContents, env: NodeJS.ProcessEnv, context: string): Promise<void> {
  const engine = engineOf(image, env);
  const layers = layersOf(image, env);
  for (const folder of [...layers, 'cache']) await mkdir(path.join(context, folder), { recursive: true });
  await linkOrCopy(cachedFfmpeg(env), path.join(context, 'video', 'bin', 'ffmpeg'));
  await cp(licenses, path.join(context, 'video', 'licenses'), { recursive: true });
  if (engine !== null) {
    await writeEngine(engine, path.join(context, 'engine', 'engine'));
    await cp(await engineNotices(env), path.join(context, 'engine', 'licenses'), { recursive: true });
  }
  for (const name of cudaLayersOf(image, env)) {
    const inLayer = (layer: string): string => path.join(context, layer, 'engine', 'nvidia', name);
    await mkdir(path.dirname(inLayer(name)), { recursive: true });
    await rename(inLayer('engine'), inLayer(name));
  }
  await writePackages(image, env, path.join(context, 'packages'));
  await copyOne(baseCheck, path.join(context, 'check-base.cjs'));
  await writeFile(path.join(context, 'Containerfile'), containerfileOf(image, env));
}

/** The engine's folder; null for an image without TensorFlow, or a machine without it. */
function engineOf({ hasTensorflow }: ImageContents, env: NodeJS.ProcessEnv): string | null {
  return hasTensorflow && engineUnavailableReason(env) === null ? engineDirectory(env) : null;
}

async function writeEngine(engine: string, target: string): Promise<void> {
  for (const library of ['libtensorflow_cc.so.2', 'libtensorflow_framework.so.2']) {
    const stripped = await strip(path.join(engine, 'tensorflow', library));
    await linkOrCopy(stripped, path.join(target, 'tensorflow', library));
  }
  if (existsSync(path.join(engine, 'nvidia'))) {
    await copyRuntimeFiles(path.join(engine, 'nvidia'), path.join(target, 'nvidia'));
  }
}

/** Strips debug symbols, a quarter of the library's size. The stripped copy is cached next to the library. */
async function strip(library: string): Promise<string> {
  const stripped = `${library}.stripped`;
  if (existsSync(stripped)) return stripped;
  const temporary = `${stripped}.${process.pid}`;
  const missing = 'strip was not found; it makes images 200 MB smaller. Debian: apt-get install binutils';
  await run('strip', ['--strip-unneeded', '-o', temporary, library], { missing });
  await rename(temporary, stripped);
  return stripped;
}

async function writePackages(image: ImageContents, env: NodeJS.ProcessEnv, target: string): Promise<void> {
  for (const { folder, installPath } of packageClosure(repositoryRoot, image.packages)) {
    await copyRuntimeFiles(folder, path.join(target, installPath));
    // This package has its license notices only in its README.
    if (installPath.includes('@img/sharp-libvips-'))
      await copyOne(path.join(folder, 'README.md'), path.join(target, installPath, 'README.md'));
  }
  if (image.hasExamples) {
    const cache = cacheDirectory(env);
    for (const folder of [await exampleDigits(cache), await nsfwMobileNet({ cacheDirectory: cache })]) {
      await cp(folder, path.join(target, 'made', 'examples', path.basename(folder)), { recursive: true });
    }
    await writeExampleModel(path.join(target, 'made', 'hub'), env);
  }
  await copyOne(natsServer(env), path.join(target, 'bin', 'nats-server'));
}

/** Copies the example model in its cache layout, for pods that cannot reach the hub. */
async function writeExampleModel(target: string, env: NodeJS.ProcessEnv): Promise<void> {
  return withTemporaryFolder('image', async (scratch) => {
    const options = { cacheDirectory: cacheDirectory(env), hub: hubEnvironment(env), names: hubModelFiles, scratch };
    for (const file of await packSnapshot(exampleModelSource, options))
      await copyOne(file.localPath, path.join(target, file.path));
  });
}

/** Prefers the pinned nats-server that setup downloaded. */
function natsServer(env: NodeJS.ProcessEnv): string {
  const server = existsSync(cachedNatsServer(env)) ? cachedNatsServer(env) : natsServerPath(env);
  if (server !== null) return server;
  throw new ThawError('SetupMissing', 'nats-server was not found; run `thaw doctor`');
}

/**
 * Finds the installed folders of npm packages and their transitive dependencies, sorted by path. `root` is a checkout
 * or the installed thaw package. Throws if a package is not installed.
 */
export function packageClosure(root: string, names: readonly string[]): InstalledPackage[] {
  const found = new Map<string, InstalledPackage>();
  const waiting = names.map((name) => folderOf(root, name) ?? missing(name, root));
  for (let folder = waiting.pop(); folder !== undefined; folder = waiting.pop()) {
    if (found.has(folder)) continue;
    const file = JSON.parse(readFileSync(path.join(folder, 'package.json'), 'utf8')) as PackageFile;
    const { dependencies = {}, optionalDependencies = {}, version = '' } = file;
    found.set(folder, { folder, installPath: folderInImage(root, folder), version });
    for (const name of Object.keys({ ...dependencies, ...optionalDependencies })) {
      const next = folderOf(folder, name);
      if (next !== null) waiting.push(next);
      else if (!(name in optionalDependencies)) missing(name, folder);
    }
  }
  return [...found.values()].sort((a, b) => (a.installPath < b.installPath ? -1 : 1));
}

/** Resolves a package's folder like Node: in the importer's node_modules, then in those of its ancestors. */
function folderOf(from: string, name: string): string | null {
  const candidate = path.join(from, 'node_modules', name);
  if (existsSync(path.join(candidate, 'package.json'))) return candidate;
  const above = path.dirname(from);
  return above === from ? null : folderOf(above, name);
}

/** Returns a package's path relative to the root, or within the node_modules folder that contains the root. */
function folderInImage(root: string, folder: string): string {
  if (folder.startsWith(root + path.sep)) return path.relative(root, folder);
  const [, ...inside] = folder.split(`${path.sep}node_modules${path.sep}`);
  return path.join(...inside.flatMap((name) => ['node_modules', name]));
}

function missing(name: string, from: string): never {
  throw new Error(`npm package ${name} is not installed for ${from}`);
}
