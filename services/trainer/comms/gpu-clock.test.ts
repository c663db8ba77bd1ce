import assert from 'node:assert/strict';
import { it } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { startGpuClock } from './gpu-clock.ts';

it('the clock integrates the utilization, and has no value while that is unavailable', async (context) => {
  context.mock.timers.enable({ apis: ['setTimeout'] });
  let [now, utilization]: [number, number | null] = [0, null];
  const clock = startGpuClock(
    async () => ({ utilization }) as never,
    () => now,
  );
  const pass = async (seconds: number, share: number | null) => {
    await setImmediate();
    [now, utilization] = [now + 1000 * seconds, share];
    context.mock.timers.tick(200);
    await setImmediate();
    return clock();
  };
  assert.deepEqual([await pass(1, null), await pass(2, 0.5), await pass(4, 1), await pass(8, 0)], [null, 1, 5, 5]);
});
