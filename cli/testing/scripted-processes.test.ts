import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { test } from 'node:test';
import { scriptedPrograms } from './scripted-processes.ts';

test('the test helper that mocks child_process.spawn restores the real function when a test ends', async (context) => {
  const real = spawn;
  await context.test('the test helper that mocks child_process.spawn can be called twice in one test', (inner) => {
    for (let i = 0; i < 2; i++) scriptedPrograms(inner, () => undefined);
    assert.notEqual(spawn, real);
  });
  assert.equal(spawn, real);
});
