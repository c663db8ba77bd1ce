import assert from 'node:assert/strict';
import { it } from 'node:test';
import { aJob } from '../testing/some-facts.ts';
import { refusedJobs } from './refused-jobs.ts';

it("a rejected job's retry delay doubles up to a minute, and resets when the job changes", () => {
  let now = 0;
  const refused = refusedJobs(() => now);
  const job = aJob();
  const waits = Array.from({ length: 7 }, () => {
    refused.refused(job);
    const start = now;
    while (refused.isWaiting(job)) now += 500;
    return (now - start) / 1000;
  });
  assert.deepEqual(waits, [2, 4, 8, 16, 32, 60, 60]);
  refused.refused(job);
  assert.equal(refused.isWaiting({ ...job, metadata: { ...job.metadata, generation: 4 } }), false);
  refused.forget(job.metadata.uid);
  assert.equal(refused.isWaiting(job), false);
});
