// The dataset's bucket denies a prefix for a while. The run skips those samples meanwhile, so its weights differ from an
// undisturbed run's. It must instead train on all of them again.

import { readReport } from '@thaw/results/run-files.ts';
import type { SimulatedBucket } from '../../../support/s3/simulated-bucket.ts';
import { always, type Fault } from '../fault.ts';

export const denialKind = 'denied prefix';
export const deniedStepsMax = 60;
const pollMilliseconds = 30;

export function deniedPrefix(bucket: SimulatedBucket): Fault {
  return {
    kind: denialKind,
    isPossible: always,
    // Trainers download an image only once.
    when: { event: 'jobStarted', nth: 1, delayMilliseconds: 0 },
    async inject(run, random) {
      if (bucket.faults.deniedPrefix) return null;
      // Ten images share all but the last digit of their number.
      const prefix = random.pick([...bucket.objects.keys()]).replace(/\d\.png$/, '');
      const lastStep = random.between(1, deniedStepsMax);
      bucket.faults = { deniedPrefix: prefix };
      const heal = async (): Promise<void> => {
        while (run.isRunning && run.steps.newest < lastStep) await run.pause(pollMilliseconds);
        bucket.faults = {};
      };
      return { description: `the bucket denies ${prefix} until step ${lastStep}`, victims: [], healed: heal() };
    },
  };
}

/** Counts the samples that a finished run has skipped, and those of them that have not returned. */
export async function deniedSamples(out: string): Promise<{ readonly skipped: number; readonly lost: number }> {
  const { badSamples, test } = await readReport(out);
  const [skipped = 0, recovered = 0] = [badSamples.counts, badSamples.recovered].map(
    (counts) => (counts?.train ?? 0) + (counts?.validation ?? 0),
  );
  return { skipped, lost: skipped - recovered + test.badSamples };
}
