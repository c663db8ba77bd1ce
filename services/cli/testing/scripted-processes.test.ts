import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { test } from 'node:test';
import { scriptedPrograms } from './scripted-processes.ts';

test('the real spawn is restored after a test that mocked it twice', async (context) => {
  const real = spawn;
  await context.test('child_process.spawn can be mocked twice in one test', (inner) => {
    for (let i = 0; i < 2; i++) scriptedPrograms(inner, () => undefined);
    assert.notEqual(spawn, real);
  });
  assert.equal(spawn, real);
});
