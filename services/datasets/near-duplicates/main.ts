// The child process of the near-duplicate search. It sends its findings as it goes, and exits with its parent. With the
// argument "idle" it runs at the lowest priority, because the trainers need all cores.

import { writeFileSync } from 'node:fs';
import os from 'node:os';
import { configureNetwork } from '@thaw/common/network/external-fetch.ts';
import { networkEnvironment } from '@thaw/common/network/network-environment.ts';
import type { TaskName } from '@thaw/common/task-names.ts';
import { modalityOf } from '@thaw/tasks/tasks.ts';
import type { ComparedSample } from './compared-samples.ts';
import { type Checked, checkSplits } from './split-check.ts';

export interface SearchRequest {
  readonly task: TaskName;
  readonly samples: readonly ComparedSample[];
  readonly dataRoot: string;
}

export interface SearchProgress extends Checked {
  readonly isLast: boolean;
}

const progressMilliseconds = 200;

configureNetwork(networkEnvironment(process.env));

// The priority is set before anything is decoded, because threads inherit it from the one that starts them.
if (process.argv.includes('idle')) {
  os.setPriority(os.constants.priority.PRIORITY_LOW);
  lowerSessionPriority();
}

process.on('disconnect', () => process.exit(0));
process.once('message', async ({ task, samples, dataRoot }: SearchRequest) => {
  const send = (progress: SearchProgress) => process.send?.(progress);
  let sentAt = Number.NEGATIVE_INFINITY;
  const onProgress = (found: () => Checked['check']): void => {
    if (performance.now() < sentAt + progressMilliseconds) return;
    sentAt = performance.now();
    send({ check: found(), isWhole: false, isLast: false });
  };
  const fingerprints = await modalityOf(task).openFingerprints();
  send({ ...(await checkSplits(samples, { fingerprints, dataRoot, onProgress })), isLast: true });
});

/**
 * Lowers the priority of this process's session. With Linux autogroup scheduling, a nice value applies only within
 * a session, and this process has its own. The file does not exist on other systems.
 */
function lowerSessionPriority(): void {
  try {
    writeFileSync('/proc/self/autogroup', String(os.constants.priority.PRIORITY_LOW));
  } catch {}
}
