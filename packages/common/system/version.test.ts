import assert from 'node:assert/strict';
import { test } from 'node:test';
import { buildId } from './version.ts';

test("the build ID depends on the compiled program's hash, not on where the program is installed", () => {
  const programs = [
    '/thaw/.cache/programs/0123456789abcdef/cli.cjs',
    '/opt/thaw/dist/programs/0123456789abcdef/cli.cjs',
    '/thaw/.cache/programs/fedcba9876543210/cli.cjs',
    '/thaw/cli/main.ts',
  ];
  assert.deepEqual(programs.map(buildId), ['0123456789', '0123456789', 'fedcba9876', 'source']);
});
