import assert from 'node:assert/strict';
import { isBuiltin } from 'node:module';
import { test } from 'node:test';
import { build, type Plugin } from 'esbuild';
import { repositoryRoot } from '../packages/setup/locations.mjs';

/** The npm packages that Node.js must load before it runs the script's first line. */
async function staticPackagesOf(script: string): Promise<string[]> {
  const packages: string[] = [];
  const collect: Plugin = {
    name: 'collect',
    setup: ({ onResolve }) =>
      onResolve({ filter: /./ }, ({ path, kind }) => {
        if (kind === 'dynamic-import') return { external: true };
        if (path.startsWith('.')) return null;
        if (!isBuiltin(path)) packages.push(path);
        return { external: true };
      }),
  };
  const options = { absWorkingDir: repositoryRoot, bundle: true, format: 'esm', write: false } as const;
  await build({ ...options, entryPoints: [`./scripts/${script}`], plugins: [collect] });
  return packages;
}

for (const script of ['start.mjs', 'setup.mjs', 'pack.mjs']) {
  test(`${script} starts in a clone without npm packages`, async () => {
    assert.deepEqual(await staticPackagesOf(script), []);
  });
}
