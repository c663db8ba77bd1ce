import assert from 'node:assert/strict';
import { test } from 'node:test';
import { preparedTinyJob, sentJob } from '@thaw/training/testing/prepared-tiny-job.ts';
import { temporaryFolder } from '../../../test/support/fixtures/temporary-folder.ts';
import { skipWithoutTensorflow } from '../../../test/support/tensorflow.ts';
import { measureTimes } from './measure-times.ts';

const skip = await skipWithoutTensorflow();

test('the speed measurement reports frozen-layer time per sample and training time per shard', {
  skip,
}, async (context) => {
  const schedule = { stages: [{ name: 'head', trainable: ['head/**'], epochs: 1 }] };
  const job = sentJob(await preparedTinyJob(await temporaryFolder(context), { train: { schedule } }));
  // Of three runs in a row the shortest takes three seconds by this clock.
  let [milliseconds, readings] = [0, 0];
  context.mock.method(performance, 'now', () => {
    milliseconds += 3000 + 1000 * (readings++ % 3);
    return milliseconds;
  });
  const before = process.memoryUsage().rss;
  const { readSeconds, computingShare, peakBytes, stages } = await measureTimes(job);
  const stage = { frozenSeconds: 3 / 32, shardSeconds: 3 };
  assert.deepEqual([readSeconds, computingShare, stages], [3 / 24, 1, [stage]]);
  assert.ok(peakBytes > before / 2 && peakBytes === Math.round(peakBytes), `${peakBytes} bytes, ${before} before`);
});
