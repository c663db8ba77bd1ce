// Keeps a short job training until a test has acted on it, without using CPU time. Steps are slowed rather than
// stopped, because trainers join, leave and save checkpoints only between steps.

import { rm, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { repositoryRoot } from '../../services/setup/locations.mjs';

export interface SlowSteps {
  /** Variables for the run. They also enable the step log. */
  readonly env: NodeJS.ProcessEnv;
  /** Lets the run continue at full speed. */
  release(): Promise<void>;
}

/** Adds `milliseconds` to every step, starting with step `from`. The control file is created in `folder`. */
export async function slowSteps(folder: string, { from = 1, milliseconds = 1000 } = {}): Promise<SlowSteps> {
  const file = path.join(folder, 'slow-steps');
  await writeFile(file, '');
  return {
    env: {
      NODE_OPTIONS: `--require ${JSON.stringify(path.join(repositoryRoot, 'test/support/slow-steps.cjs'))}`,
      THAW_LOG_LEVEL: 'debug',
      THAW_TEST_SLOW_STEPS: JSON.stringify({ file, from, milliseconds }),
    },
    release: () => rm(file),
  };
}
