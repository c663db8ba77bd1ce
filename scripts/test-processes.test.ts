import assert from 'node:assert/strict';
import { test } from 'node:test';
import { testProcesses } from './test-processes.mjs';

test('tests of a package share a process, those below test/ have one for each file', () => {
  const sources = [
    'services/a/x.test.ts',
    'services/a/deep/y.test.ts',
    'services/b/z.test.ts',
    'test/e2e/v.test.ts',
    'test/e2e/w.test.ts',
  ];
  const processes = testProcesses(sources.map((source) => ({ in: source })));
  assert.deepEqual(
    [...processes.values()].map((text) =>
      [...text.matchAll(/^suite\('(.+)', \(\) => import\('(?:\.\.\/){3}\1'\)\);$/gm)].map(([, name]) => name),
    ),
    [sources.slice(0, 2), ['services/b/z.test.ts'], ['test/e2e/v.test.ts'], ['test/e2e/w.test.ts']],
  );
});
