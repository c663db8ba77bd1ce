import assert from 'node:assert/strict';
import { test } from 'node:test';
import { capturedWorld } from '../testing/captured-world.ts';
import { announceIfSlow } from './announce-if-slow.ts';

test('a slow operation prints one notice, and a fast operation prints none', async (context) => {
  context.mock.timers.enable({ apis: ['setTimeout'] });
  const world = capturedWorld({ cwd: '/', cacheDirectory: '/' });
  assert.equal(await announceIfSlow(world, 'counting', async () => 7), 7);
  context.mock.timers.tick(10_000);
  assert.equal(world.stderrText(), '');
  await announceIfSlow(world, 'counting', async () => context.mock.timers.tick(10_000));
  assert.equal(world.stderrText(), 'counting …\n');
});
