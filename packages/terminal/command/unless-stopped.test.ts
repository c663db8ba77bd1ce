import assert from 'node:assert/strict';
import { test } from 'node:test';
import { capturedWorld } from '@thaw/cli/testing/captured-world.ts';
import { watchSignals } from './signals.ts';
import { unlessStopped } from './unless-stopped.ts';

const listeners = (): readonly number[] =>
  (['SIGINT', 'SIGTERM', 'SIGHUP'] as const).map((signal) => process.listenerCount(signal));

test('an interruptible operation returns its result, or null after Ctrl-C', async () => {
  const before = listeners();
  const world = capturedWorld({ cwd: '/', cacheDirectory: '/' });
  let [given, status] = [0, world.status()];
  const giveUp = (): void => {
    given += 1;
  };
  assert.equal(await unlessStopped(world, async () => 'done', giveUp), 'done');
  assert.deepEqual([given, status], [0, 0]);
  const stopped = unlessStopped(world, () => new Promise(() => undefined), giveUp);
  process.emit('SIGINT', 'SIGINT');
  assert.equal(await stopped, null);
  status = world.status();
  assert.deepEqual([given, status], [1, 130]);
  await assert.rejects(
    unlessStopped(world, () => Promise.reject(new Error('broken')), giveUp),
    { message: 'broken' },
  );
  assert.deepEqual([given, listeners()], [1, before]);
});

test('Ctrl-C during an operation discards its return value and sets exit status 130', async () => {
  const world = capturedWorld({ cwd: '/', cacheDirectory: '/' });
  const work = async (): Promise<string> => {
    process.emit('SIGINT', 'SIGINT');
    return 'half of it';
  };
  assert.deepEqual([await unlessStopped(world, work), world.status()], [null, 130]);
});

test('the first termination signal requests a graceful stop, and further signals force the stop', async () => {
  const before = listeners();
  let again = 0;
  const stopping = watchSignals({ THAW_NOHUP: '1' }, () => {
    again += 1;
  });
  assert.deepEqual(
    listeners().map((count, i) => count - (before[i] as number)),
    [1, 1, 0],
  );
  assert.equal(stopping.isRequested, false);
  process.emit('SIGTERM', 'SIGTERM');
  process.emit('SIGINT', 'SIGINT');
  process.emit('SIGINT', 'SIGINT');
  assert.deepEqual([await stopping.requested, stopping.isRequested, again], ['SIGTERM', true, 2]);
  stopping.release();
  const usual = watchSignals({});
  assert.equal(listeners()[2], (before[2] as number) + 1);
  usual.release();
  assert.deepEqual(listeners(), before);
});
