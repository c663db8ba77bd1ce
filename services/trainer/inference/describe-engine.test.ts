import assert from 'node:assert/strict';
import { test } from 'node:test';
import { describeEngine } from './describe-engine.ts';

test('an engine that uses no GPU is described without one, and has no reason to give', async () => {
  const { engineClass, withoutGpu } = await describeEngine('cpu');
  const { engine, device, threads, gpu } = engineClass;
  assert.deepEqual([engine, device, threads, gpu, withoutGpu], ['cpu', 'CPU', 1, '', null]);
});
