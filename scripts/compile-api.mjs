// Compiles the package's public API as an ES module and as CommonJS, each with type declarations.

import { writeFileSync } from 'node:fs';
import path from 'node:path';
import { build } from 'esbuild';
import { repositoryRoot } from '../packages/setup/locations.mjs';
import { publicTypes } from './public-types.mjs';

const moduleUrl = "const moduleUrl = require('node:url').pathToFileURL(__filename).href;";

/** @param {string} dist */
export async function compileApi(dist) {
  const common = { entryPoints: [path.join(repositoryRoot, 'packages/api/index.ts')], bundle: true, platform: 'node' };
  const shared = { ...common, target: 'node20', logLevel: 'error' };
  await Promise.all([
    build({ ...shared, outfile: path.join(dist, 'index.mjs'), format: 'esm' }),
    build({
      ...shared,
      outfile: path.join(dist, 'index.cjs'),
      format: 'cjs',
      define: { 'import.meta.url': 'moduleUrl' },
      banner: { js: moduleUrl },
    }),
  ]);
  const types = publicTypes();
  for (const ending of ['.d.mts', '.d.cts']) writeFileSync(path.join(dist, `index${ending}`), types);
}
