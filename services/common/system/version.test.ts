import assert from 'node:assert/strict';
import { test } from 'node:test';
import { buildId } from './version.ts';

test('a build has the same ID in a checkout, a package and an image, and another build has another', () => {
  const programs = [
    '/thaw/.cache/programs/0123456789abcdef/cli.cjs',
    '/opt/thaw/dist/programs/0123456789abcdef/cli.cjs',
    '/thaw/.cache/programs/fedcba9876543210/cli.cjs',
    '/thaw/services/cli/main.ts',
  ];
  assert.deepEqual(programs.map(buildId), ['0123456789', '0123456789', 'fedcba9876', 'source']);
});
