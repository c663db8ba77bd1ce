// Keeps a short job from finishing before a test has acted on it, without using CPU time. Prefer the hold functions:
// they are barriers, so the test does not depend on the machine's speed.

import { rm, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { repositoryRoot } from '../../packages/setup/locations.mjs';

export interface Pacing {
  /** Variables for the run. They also enable the step log. */
  readonly env: NodeJS.ProcessEnv;
  /** Lets the run continue up to a later step. */
  moveTo(step: number): Promise<void>;
  /** Lets the run continue at full speed. */
  release(): Promise<void>;
}

/** Blocks each trainer once it has applied `step`. The control file is created in `folder`. */
export function holdAfterStep(folder: string, step: number): Promise<Pacing> {
  return pacing(folder, { from: step });
}

/** Blocks the command once it has printed `text` for the `nth` time. It handles signals only after the release. */
export function holdAfterOutput(folder: string, text: string, nth = 1): Promise<Pacing> {
  return pacing(folder, { text, nth });
}

/**
 * Adds `milliseconds` to every step, starting with step `from`. For actions that a blocked trainer would prevent:
 * trainers join, leave and save checkpoints only between steps.
 */
export function slowSteps(folder: string, { from = 1, milliseconds = 1000 } = {}): Promise<Pacing> {
  return pacing(folder, { from, milliseconds });
}

async function pacing(folder: string, { from = 0, ...settings }: Record<string, number | string>): Promise<Pacing> {
  const file = path.join(folder, 'pacing');
  const moveTo = (step: number | string): Promise<void> => writeFile(file, String(step));
  await moveTo(from);
  return {
    env: {
      NODE_OPTIONS: `--require ${JSON.stringify(path.join(repositoryRoot, 'test/support/pacing.cjs'))}`,
      THAW_LOG_LEVEL: 'debug',
      THAW_TEST_PACING: JSON.stringify({ file, ...settings }),
    },
    moveTo,
    release: () => rm(file),
  };
}
