// Invariants that every status of a job must satisfy, whatever happens to its pods.

import { conditionOf, type FineTuneJob } from '@thaw/cluster/fine-tune-job.ts';

/** Returns a message for each violation. `history` contains the versions of one or more jobs, in order. */
export function brokenRules(history: readonly FineTuneJob[]): string[] {
  const problems: string[] = [];
  const ended = new Set<string | undefined>();
  for (const job of history) {
    const { status } = job;
    if (!status) continue;
    const isEnded = ['Complete', 'Failed'].some((type) => conditionOf(job, type as 'Complete')?.status === 'True');
    if (ended.has(job.metadata.uid) && !isEnded) problems.push('a terminal condition was reverted');
    if (isEnded) ended.add(job.metadata.uid);
    const { ready, replicas } = status.trainers;
    if (ready > replicas) problems.push(`${ready} trainers were ready in ${replicas} pods`);
    const running = conditionOf(job, 'Running');
    if (running?.status !== 'True' && !(running?.reason && running.message)) {
      problems.push('the job was not running, and its status gave no reason');
    }
  }
  return problems;
}
