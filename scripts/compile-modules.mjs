// Precompiles TypeScript for tests, benchmarks and the simulator, which start too often to transpile on every start.

import { readFileSync } from 'node:fs';
import path from 'node:path';
import { pathToFileURL } from 'node:url';
import { build, stop } from 'esbuild';
import { repositoryRoot } from '../packages/setup/locations.mjs';
import { leavePackagesOut } from '../packages/setup/programs.mjs';

/** A worker thread starts from the file that contains its code, so each needs an output file of its own. */
const threads = ['test/support/collective-thread.ts'];

/**
 * Keeps the setup scripts and this file external: their source contains the `import.meta` strings replaced here.
 * @param {import('esbuild').PluginBuild} build
 */
function leaveSetUpOut(build) {
  build.onResolve({ filter: /\/(setup\/[\w-]+|compile-modules)\.mjs$/ }, ({ path: file, resolveDir }) => {
    return { path: path.resolve(resolveDir, file), external: true };
  });
}

/** Imports each worker thread's file instead of bundling it. @param {import('esbuild').PluginBuild} build */
function leaveThreadsOut(build) {
  for (const thread of threads) {
    const name = path.basename(thread, '.ts');
    build.onResolve({ filter: new RegExp(`/${name}\\.ts$`) }, ({ kind }) => {
      return kind === 'entry-point' ? undefined : { path: `./${name}.mjs`, external: true };
    });
  }
}

/**
 * Compiles modules that share chunks, and returns esbuild's metafile.
 * @param {(string | { in: string, out: string })[]} modules
 * @param {string} outdir below the root of the checkout
 * @param {{ found: string, becomes: string, file: string } | null} bug a source fragment to mutate, and its replacement
 * @returns {Promise<import('esbuild').Metafile>}
 */
export async function compileModules(modules, outdir, bug = null) {
  const { metafile } = await build({ ...buildOptions(modules, outdir, bug), splitting: true, metafile: true });
  return metafile;
}

/**
 * Compiles each module to a file that holds all of its sources. Node takes seconds to load the thousand chunks that
 * the tests of a package would share with others.
 * @param {(string | { in: string, out: string })[]} modules
 * @param {string} outdir below the root of the checkout
 */
export async function compileStandalone(modules, outdir) {
  const options = buildOptions(modules, outdir, null);
  await build({ ...options, plugins: [{ name: 'threads stay', setup: leaveThreadsOut }, ...options.plugins] });
}

/**
 * Compiles one module that starts no thread, and stops the esbuild process afterwards.
 * @param {string} file
 * @param {string} outdir below the root of the checkout
 */
export async function compileScript(file, outdir) {
  await build({ ...buildOptions([], outdir, null), entryPoints: [file], sourcemap: false }).finally(stop);
}

/**
 * As in the compiled programs, `import.meta.url` refers to the source file (to locate data files next to it), and
 * `import.meta.filename` to the running bundle.
 */
function buildOptions(modules, outdir, bug) {
  const nameSources = (build) =>
    build.onLoad({ filter: /\.m?[jt]s$/ }, ({ path: file }) => {
      const text = readFileSync(file, 'utf8');
      const isChanged = bug !== null && file === path.join(repositoryRoot, bug.file);
      const contents = (isChanged ? withBug(text, bug) : text)
        .replaceAll('import.meta.url', JSON.stringify(pathToFileURL(file).href))
        .replaceAll('import.meta.dirname', JSON.stringify(path.dirname(file)));
      return { contents, loader: file.endsWith('.ts') ? 'ts' : 'js' };
    });
  return {
    absWorkingDir: repositoryRoot,
    entryPoints: [...modules, ...threads],
    outdir,
    entryNames: '[name]',
    bundle: true,
    format: 'esm',
    platform: 'node',
    target: 'node20',
    outExtension: { '.js': '.mjs' },
    sourcemap: true,
    sourcesContent: false,
    logLevel: 'error',
    plugins: [
      { name: 'packages stay', setup: leavePackagesOut },
      { name: 'set-up stays', setup: leaveSetUpOut },
      { name: 'sources named', setup: nameSources },
    ],
  };
}

function withBug(text, { file, found, becomes }) {
  const pieces = text.split(found);
  if (pieces.length === 2) return pieces.join(becomes);
  throw new Error(`${file}: found ${pieces.length - 1} of ${JSON.stringify(found)}, which a bug changes; expected 1`);
}
