// The child process of the near-duplicate search. It runs at the lowest priority unless its argument is "urgent",
// because it takes a minute of one CPU core and the trainers need all cores. It replies once, when it finishes or is
// asked to conclude, and exits with its parent.

import { writeFileSync } from 'node:fs';
import os from 'node:os';
import { configureNetwork } from '@thaw/common/network/external-fetch.ts';
import { networkEnvironment } from '@thaw/common/network/network-environment.ts';
import type { TaskName } from '@thaw/common/task-names.ts';
import { modalityOf } from '@thaw/tasks/tasks.ts';
import type { ComparedSample } from './compared-samples.ts';
import { checkSplits } from './split-check.ts';

export type SearchRequest =
  | {
      readonly kind: 'look';
      readonly task: TaskName;
      readonly samples: readonly ComparedSample[];
      readonly dataRoot: string;
    }
  | { readonly kind: 'conclude' };

let shouldStop = false;

configureNetwork(networkEnvironment(process.env));

// The priority is set before anything is decoded, because threads inherit it from the one that starts them.
if (!process.argv.includes('urgent')) {
  os.setPriority(os.constants.priority.PRIORITY_LOW);
  lowerSessionPriority();
}

process.on('disconnect', () => process.exit(0));
process.on('message', async (message: SearchRequest) => {
  if (message.kind === 'conclude') {
    shouldStop = true;
    return;
  }
  const { task, samples, dataRoot } = message;
  const fingerprints = await modalityOf(task).openFingerprints();
  process.send?.(await checkSplits(samples, { fingerprints, dataRoot, isEnough: () => shouldStop }));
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
