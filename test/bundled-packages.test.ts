// Unit tests run from the sources, and users run compiled programs: both have to get the same from a package.

import assert from 'node:assert/strict';
import { readdir, readFile } from 'node:fs/promises';
import { createRequire } from 'node:module';
import path from 'node:path';
import { test } from 'node:test';
import { compiledProgram } from './support/compiled-program.ts';

/** What tells two exports apart although they were loaded twice. */
const formOf = (exported: object): string => `${exported.constructor?.name} ${Object.keys(exported).sort()}`;

test("bundling an npm dependency into the CLI does not change the dependency's default export", async () => {
  const starter = await compiledProgram('cli');
  const folder = path.dirname(starter);
  const [, packages = ''] = /'(\.\.\/packages-\w+)'/.exec(await readFile(starter, 'utf8')) ?? [];
  const bundled = createRequire(starter)(path.join(packages, 'packages.program.cjs'));
  const names = new Set<string>();
  for (const file of (await readdir(folder)).filter((name) => name.endsWith('.program.cjs'))) {
    const code = await readFile(path.join(folder, file), 'utf8');
    for (const [, variable, name = ''] of code.matchAll(/(\w+) = __toESM\(require\("([^"]+)"\)/g))
      if (Object.hasOwn(bundled, name) && code.includes(`${variable}.default`)) names.add(name);
  }
  assert.ok(names.size > 3, [...names].join());
  for (const name of names) assert.equal(formOf(bundled[name]), formOf((await import(name)).default), name);
});
