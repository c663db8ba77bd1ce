// Bundles the npm dependencies into one file, rebuilt when the installed packages or the import list change. Resolving
// and compiling a thousand files in node_modules would take longer than most commands.

import { createHash } from 'node:crypto';
import { cpSync, existsSync, mkdirSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import path from 'node:path';
import { packagesStamp, repositoryRoot } from './locations.mjs';

/** Packages that Node loads from node_modules, because they look for native files beside themselves. */
const native = ['sharp'];
/** Large, rarely needed packages, each bundled separately. */
const large = [
  'h5wasm',
  'undici',
  '@aws-sdk/client-s3',
  '@aws-sdk/credential-provider-node',
  '@azure/identity',
  '@azure/storage-blob',
  '@google-cloud/storage',
  '@smithy/core/checksum',
  '@smithy/signature-v4',
  'google-auth-library',
];
/** ES modules with a default export and named ones, which become properties of the default. */
const withNamedExports = ['p-map'];
/** Files that a package loads from its own folder, by the package's name. */
const assetFiles = { '@tensorflow/tfjs-backend-wasm': 'dist/tfjs-backend-wasm-simd.wasm' };
/** @param {string} name */
const fileOf = (name) => `./${path.basename(name)}.program.cjs`;

/**
 * Bundles the packages and returns the name of their folder in `directory`, which is complete or absent.
 * @param {typeof import('esbuild')} esbuild
 * @param {string} directory
 * @param {string[]} names as they are imported
 */
export async function bundlePackages(esbuild, directory, names) {
  const bundled = names.filter((name) => !native.includes(name)).sort();
  const key = createHash('sha256').update(readFileSync(packagesStamp));
  key.update(readFileSync(new URL(import.meta.url))).update(bundled.join());
  const folder = `packages-${key.digest('hex').slice(0, 16)}`;
  if (existsSync(path.join(directory, folder))) return folder;
  const unfinished = path.join(directory, `${folder}.${process.pid}`);
  rmSync(unfinished, { recursive: true, force: true });
  mkdirSync(unfinished, { recursive: true });
  const list = path.join(unfinished, 'packages.cjs');
  writeFileSync(list, listOf(bundled));
  const entries = [list, ...bundled.filter((name) => large.includes(name))];
  const { metafile } = await esbuild.build(buildOptions(entries, unfinished));
  writeFileSync(path.join(unfinished, 'LICENSES.txt'), licensesOf(Object.keys(metafile.inputs)));
  for (const name of bundled.filter((one) => Object.hasOwn(assetFiles, one))) {
    const file = path.join(name, assetFiles[name]);
    cpSync(path.join(repositoryRoot, 'node_modules', file), path.join(unfinished, 'files', file));
  }
  renameSync(unfinished, path.join(directory, folder));
  return folder;
}

/**
 * The licenses of bundled packages, which go into the npm package and images with them.
 * @param {string[]} files from the root of the checkout
 */
function licensesOf(files) {
  const folders = files.flatMap((file) => /^.*node_modules\/(@[^/]+\/)?[^/]+/.exec(file)?.[0] ?? []);
  const texts = [...new Set(folders)].sort().map((folder) => {
    const { name, version, license } = JSON.parse(
      readFileSync(path.join(repositoryRoot, folder, 'package.json'), 'utf8'),
    );
    const file = readdirSync(path.join(repositoryRoot, folder)).find((one) => /^licen[cs]e/i.test(one));
    const text = file
      ? readFileSync(path.join(repositoryRoot, folder, file), 'utf8').trim()
      : 'The package includes no license text.';
    return `${name} ${version}, ${license}\n\n${text}\n`;
  });
  return texts.join(`\n${'-'.repeat(80)}\n\n`);
}

/**
 * Generates a module that loads each package lazily. Programs treat a package's exports object as its default export,
 * as Node does for CommonJS, so an ES module with only a default export is unwrapped.
 * @param {string[]} names
 */
function listOf(names) {
  const lines = names.map((name) => {
    const specifier = large.includes(name) ? fileOf(name) : name;
    return `  get ${JSON.stringify(name)}() { return ${withNamedExports.includes(name) ? 'merged' : 'exported'}(require(${JSON.stringify(specifier)})); },\n`;
  });
  const exported =
    "const exported = (all) => (all.__esModule && Object.keys(all).join() === 'default' ? all.default : all);";
  const merged = `const merged = (all) =>
  Object.keys(all).reduce((main, name) => Object.defineProperty(main, name, { value: all[name] }), all.default);`;
  return `${exported}\n${merged}\nmodule.exports = {\n${lines.join('')}};\n`;
}

/** @param {string[]} files @param {string} outdir */
function buildOptions(files, outdir) {
  return {
    absWorkingDir: repositoryRoot,
    entryPoints: files.map((file) => ({ in: file, out: path.basename(file, '.cjs') })),
    outdir,
    outExtension: { '.js': '.program.cjs' },
    bundle: true,
    format: 'cjs',
    platform: 'node',
    target: 'node20',
    minifySyntax: true,
    minifyWhitespace: true,
    legalComments: 'none',
    logLevel: 'error',
    metafile: true,
    external: [...native, ...large.map(fileOf)],
    banner: { js: 'const ownFolder = (name) => require("node:path").join(__dirname, "files", name);' },
    plugins: [withoutUnused, relocatedFiles],
  };
}

/** Tree-shakes the Kubernetes client: Thaw uses one file, and the rest is 75 MB of unused classes. */
const withoutUnused = {
  name: 'without unused',
  setup(build) {
    build.onResolve({ filter: /^\./ }, async ({ path: file, importer, resolveDir, kind, pluginData }) => {
      if (pluginData === 'resolved' || !importer.includes('@kubernetes/client-node/')) return undefined;
      const found = await build.resolve(file, { importer, resolveDir, kind, pluginData: 'resolved' });
      return { ...found, sideEffects: false };
    });
  },
};

/** Redirects the packages' __dirname to files/, where their data files are copied. */
const relocatedFiles = {
  name: 'relocated files',
  setup(build) {
    build.onLoad({ filter: /\.c?js$/ }, async ({ path: file }) => {
      const text = await readFile(file, 'utf8');
      const folder = path.relative(path.join(repositoryRoot, 'node_modules'), path.dirname(file));
      const own = `ownFolder(${JSON.stringify(folder)})`;
      // An ES module derives the name from its URL, which a bundle lacks.
      const contents = /\b(let|const) __dirname\b/.test(text)
        ? text.replaceAll('import.meta.url', `new URL(\`file://\${${own}}/\`)`)
        : text.replaceAll('__dirname', own);
      return { contents, loader: 'js' };
    });
  },
};
