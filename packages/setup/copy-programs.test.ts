import assert from 'node:assert/strict';
import { readdir } from 'node:fs/promises';
import path from 'node:path';
import { test } from 'node:test';
import { temporaryFolder, writeFiles } from '../../test/support/fixtures/temporary-folder.ts';
import { copyPrograms } from './copy-programs.mjs';

test('bundled programs are copied with their source maps and packages, but without V8 code caches', async (context) => {
  const [from, target] = [await temporaryFolder(context), await temporaryFolder(context)];
  const copied = [
    'new/cli.cjs',
    'new/cli.program.cjs',
    'new/cli.program.cjs.map',
    'new/start-program.cjs',
    'packages-1/files/a.wasm',
    'packages-1/packages.program.cjs',
  ];
  const left = ['new/cli.v20.code', 'new/trainer.cjs', 'old/cli.cjs', 'packages-0/a.cjs', 'packages-1/cli.v20.code'];
  const start = "require('./start-program.cjs')(module, '../packages-1');";
  await writeFiles(from, Object.fromEntries([...copied, ...left].map((name) => [name, start])));
  assert.equal(copyPrograms(path.join(from, 'new'), target, ['cli']), 'dist/programs/new');
  const there = await readdir(path.join(target, 'dist', 'programs'), { recursive: true });
  assert.deepEqual(there.filter((name) => name.includes('.')).sort(), copied);
});
