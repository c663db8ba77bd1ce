import assert from 'node:assert/strict';
import { test } from 'node:test';
import { affectedTests } from './changed-tests.mjs';

const output = (entryPoint: string | undefined, inputs: readonly string[], chunks: readonly string[] = []) => ({
  bytes: 0,
  exports: [],
  ...(entryPoint === undefined ? {} : { entryPoint }),
  inputs: Object.fromEntries(inputs.map((name) => [name, { bytesInOutput: 1 }])),
  imports: chunks.map((path) => ({ path, kind: 'import-statement' as const })),
});

test('a source change selects the fast tests that import the changed file, directly or indirectly', () => {
  const tests = ['a.test.ts', 'b.test.ts', 'test/b.slow.test.ts', 'run.test.ts'].map((name) => ({ in: name }));
  const outputs = {
    'a.mjs': output('a.test.ts', ['a.test.ts', 'a.ts'], ['chunk.mjs']),
    'b.mjs': output('b.test.ts', ['b.test.ts', 'b.ts']),
    'b.slow.mjs': output('test/b.slow.test.ts', ['test/b.slow.test.ts', 'b.ts']),
    'run.mjs': output('run.test.ts', ['run.test.ts', 'test/support/thaw-process.ts'], ['chunk.mjs']),
    'chunk.mjs': output(undefined, ['shared.ts'], ['chunk.mjs']),
  };
  const reach = (...changed: readonly string[]): readonly [string, number] => {
    const { reached, left } = affectedTests(new Set(changed), tests, { outputs });
    return [reached.map(({ in: name }) => name).join(' '), left];
  };
  assert.deepEqual(reach('b.ts'), ['b.test.ts', 2]);
  assert.deepEqual(reach('shared.ts'), ['a.test.ts', 2]);
  assert.deepEqual(reach('run.test.ts', 'README.md'), ['run.test.ts', 1]);
  assert.deepEqual(reach('README.md'), ['', 2]);
});

test('a change to trainer code selects the tests that spawn a trainer process', () => {
  const outputs = {
    'asks.mjs': output('asks.test.ts', ['asks.test.ts', 'packages/inference/process/inference-process.ts']),
    'other.mjs': output('other.test.ts', ['other.test.ts']),
  };
  const reach = (changed: string): number =>
    affectedTests(new Set([changed]), [{ in: 'asks.test.ts' }, { in: 'other.test.ts' }], { outputs }).reached.length;
  assert.equal(reach('packages/engine/step.ts'), 1);
  assert.equal(reach('packages/engine/step.test.ts'), 0);
  assert.equal(reach('cli/main.ts'), 0);
});
