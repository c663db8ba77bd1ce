// Compiles Thaw's programs with esbuild, which saves each process a second of transpiling 250 files (docs/adr/0002).
// The output goes to .cache/programs, with one folder per state of the sources; `cli.cjs` there starts the newest.

import { createHash } from 'node:crypto';
import {
  copyFileSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { readFile } from 'node:fs/promises';
import { isBuiltin } from 'node:module';
import path from 'node:path';
import { packagesStamp, repositoryRoot } from './locations.mjs';
import { dropOldPrograms } from './old-programs.mjs';
import { bundlePackages } from './packages.mjs';

const directory = path.join(repositoryRoot, '.cache', 'programs');
/** The program that `./thaw` starts. */
export const commandLine = path.join(directory, 'cli.cjs');
/** File with the sources that were compiled last, each as [name, bytes, time of change]. */
const listFile = path.join(directory, 'sources.json');
const starter = path.join(repositoryRoot, 'packages', 'setup', 'start-program.cjs');
/** Files that decide how programs are compiled and started. */
const compiler = ['packages.mjs', 'programs.mjs', 'start-program.cjs'].map((file) => `packages/setup/${file}`);

/** Whether every source is as it was when the programs were compiled. */
export function programsAreCompiled() {
  try {
    const { sources } = JSON.parse(readFileSync(listFile, 'utf8'));
    return existsSync(commandLine) && sources.every(([name, ...known]) => String(known) === String(stateOf(name)));
  } catch {
    return false; // nothing compiled yet, or a source that is gone
  }
}

/** Compiles the programs. The caller must hold the setup lock. */
export async function compilePrograms() {
  const esbuild = await import('esbuild');
  try {
    await compileWith(esbuild);
  } finally {
    await esbuild.stop(); // otherwise its child process lives as long as the command
  }
}

/** @param {typeof import('esbuild')} esbuild */
async function compileWith(esbuild) {
  const started = Date.now();
  const { programSources: programs, programFlags } = await programList(esbuild);
  const { outputFiles, metafile } = await esbuild.build(buildOptions(programs));
  const packages = await bundlePackages(esbuild, directory, packagesOf(metafile));
  const key = createHash('sha256').update(packages).update(readFileSync(starter)).update(JSON.stringify(programFlags));
  for (const { path: file, hash } of outputFiles) key.update(`${path.basename(file)} ${hash}\n`);
  const name = key.digest('hex').slice(0, 16);
  writeFolder(path.join(directory, name), outputFiles, startsOf(Object.keys(programs), packages, programFlags));
  // A source that has changed during the compilation counts as not compiled.
  const changed = (file) => statSync(path.join(repositoryRoot, file)).mtimeMs >= started;
  const sources = [...Object.keys(metafile.inputs), ...compiler, path.relative(repositoryRoot, packagesStamp)];
  const list = sources.map((file) => (changed(file) ? [file] : [file, ...stateOf(file)]));
  replaceFile(commandLine, `require('./${name}/cli.cjs');\n`);
  replaceFile(listFile, JSON.stringify({ sources: list }));
  dropOldPrograms(directory, [name, packages]);
}

/** The programs that were compiled last, and their folder. */
export function compiledPrograms() {
  const [, current] = /'\.\/(.+)\/cli\.cjs'/.exec(readFileSync(commandLine, 'utf8'));
  const folder = path.join(directory, current);
  const starts = readdirSync(folder).filter((name) => /^\w+\.cjs$/.test(name));
  return { folder, names: starts.map((name) => path.basename(name, '.cjs')) };
}

async function programList(esbuild) {
  const list = path.join(repositoryRoot, 'packages', 'common', 'system', 'program-list.ts');
  const { code } = await esbuild.transform(await readFile(list, 'utf8'), { loader: 'ts', format: 'esm' });
  return await import(`data:text/javascript,${encodeURIComponent(code)}`);
}

function buildOptions(entryPoints) {
  return {
    absWorkingDir: repositoryRoot,
    entryPoints,
    outdir: path.join(directory, 'new'),
    outExtension: { '.js': '.program.cjs' },
    bundle: true,
    // V8's code cache works for scripts but not ES modules, and a cached script cannot use dynamic import.
    format: 'cjs',
    supported: { 'dynamic-import': false },
    platform: 'node',
    target: 'node20',
    sourcemap: 'external',
    sourcesContent: false,
    write: false,
    metafile: true,
    logLevel: 'error',
    // The path is relative to a compiled file, two folders below .cache.
    banner: {
      js: 'const urlOf = (source) => new URL("../../../" + source, require("node:url").pathToFileURL(__filename)).href;',
    },
    plugins: [ownSourcesOnly],
  };
}

/** Leaves packages where they are installed. @param {import('esbuild').PluginBuild} build */
export function leavePackagesOut(build) {
  build.onResolve({ filter: /^[^./]/ }, ({ path: specifier, kind }) => {
    const isOwn = kind === 'entry-point' || /^@?thaw\//.test(specifier);
    return isOwn ? undefined : { path: specifier, external: true };
  });
}

/** Keeps `import.meta.url` pointing at the source file, so that its data files are found. */
const ownSourcesOnly = {
  name: 'own sources only',
  setup(build) {
    leavePackagesOut(build);
    build.onLoad({ filter: /\.m?[jt]s$/ }, async ({ path: file }) => {
      const text = await readFile(file, 'utf8');
      const contents = text
        .replaceAll('import.meta.url', `urlOf(${JSON.stringify(path.relative(repositoryRoot, file))})`)
        .replaceAll('import.meta.filename', '__filename');
      return { contents, loader: file.endsWith('.ts') ? 'ts' : 'js' };
    });
  },
};

/** Names of the packages that the programs import, which are neither ours nor Node's. */
function packagesOf({ outputs }) {
  const imported = Object.values(outputs).flatMap(({ imports }) => imports.filter(({ external }) => external));
  return [...new Set(imported.map(({ path: name }) => name))].filter((name) => !isBuiltin(name));
}

/**
 * Code that starts each program, by the program's name.
 * @param {string[]} names @param {string} packages name of the folder beside theirs
 */
function startsOf(names, packages, flags) {
  const startOf = (name) => {
    const given = ['module', `'../${packages}'`, ...(flags[name] ? [`'${flags[name]}'`] : [])];
    return `require('./${path.basename(starter)}')(${given.join(', ')});\n`;
  };
  return new Map(names.map((name) => [name, startOf(name)]));
}

/**
 * Writes a folder of programs, which is complete or absent.
 * @param {string} folder @param {Map<string, string>} starts what starts each program, by its name
 */
function writeFolder(folder, outputFiles, starts) {
  if (existsSync(folder)) return; // identical content, and running jobs may be using it
  const unfinished = `${folder}.${process.pid}`;
  rmSync(unfinished, { recursive: true, force: true });
  mkdirSync(unfinished, { recursive: true });
  for (const { path: file, contents } of outputFiles)
    writeFileSync(path.join(unfinished, path.basename(file)), contents);
  copyFileSync(starter, path.join(unfinished, path.basename(starter)));
  for (const [name, text] of starts) writeFileSync(path.join(unfinished, `${name}.cjs`), text);
  renameSync(unfinished, folder);
}

/** @param {string} file @param {string} text */
function replaceFile(file, text) {
  writeFileSync(`${file}.${process.pid}`, text);
  renameSync(`${file}.${process.pid}`, file);
}

/** @param {string} name */
function stateOf(name) {
  const { size, mtimeMs } = statSync(path.join(repositoryRoot, name));
  return [size, mtimeMs];
}
