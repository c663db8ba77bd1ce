// Scores the labels of all splits after the test, on one trainer (ADR 62). It only reads the pooled features that the
// extraction pass has stored, so it needs neither the model nor the samples. Its errors never fail the job.

import { messageOf } from '@thaw/common/errors/thaw-error.ts';
import type { LabelScores } from '@thaw/proto/gen/thaw/v1/LabelScores.ts';
import { encodeScores, reviewedSamples } from '@thaw/tasks/probes/label-review/label-scores.ts';
import { reviewFolds } from '@thaw/tasks/probes/label-review/review-folds.ts';
import { scoreLabels } from '@thaw/tasks/probes/label-review/score-labels.ts';
import { labelRulesOf } from '@thaw/tasks/tasks.ts';
import type { FeatureStore } from '../cache/feature-store.ts';
import type { Level, SampleRef } from '../cache/level.ts';
import type { PrintWork } from '../duplicates/sample-prints.ts';
import type { CommsLink } from '../link/comms-link.ts';
import type { JobContext } from '../stage/job-context.ts';
import { yieldAndCheck } from '../stage/stage-runtime.ts';
import { type PooledFeatures, reviewedClassesMax, reviewedView } from './pooled-level.ts';

export interface ReviewWork extends Pick<PrintWork, 'wait'> {
  readonly context: Pick<JobContext, 'job' | 'manifest'>;
  readonly store: FeatureStore;
  readonly pooled: Pick<PooledFeatures, 'level'> | null;
  readonly link: Pick<CommsLink, 'check' | 'store'>;
  readonly revision: number;
}

const readRowsMax = 4096;

/** Returns null for a task without classes. Throws only if the work is superseded, or the trainer has failed. */
export async function reviewLabels(work: ReviewWork): Promise<LabelScores | null> {
  const { context, pooled, link, revision } = work;
  if (labelRulesOf(context.job.task).stored !== 'class') return null;
  if (context.manifest.classes.length > reviewedClassesMax)
    return { skipped: `the dataset has more than ${reviewedClassesMax} classes` };
  if (!pooled)
    return {
      skipped:
        'the job computes no frozen features of the whole backbone; a first stage that trains only the head does',
    };
  return storeScores(work, pooled.level).catch((thrown: unknown) => {
    link.check(revision);
    return { skipped: `scoring has failed: ${messageOf(thrown)}` };
  });
}

async function storeScores({ context, store, link, revision, wait }: ReviewWork, level: Level): Promise<LabelScores> {
  const { job, manifest } = context;
  const samples = reviewedSamples(manifest);
  const refs = samples.map(reviewedView(job));
  await wait(store.discoverTrusted(level), 'cache');
  const available = [...refs.keys()].filter((sample) => store.tierOf(level, refs[sample] as SampleRef) !== null);
  if (available.length === 0)
    return { skipped: 'the shared feature cache is disabled or too small, or has lost the frozen features' };
  const scores = await scoreLabels({
    ...reviewFolds(manifest, samples),
    classes: manifest.classes.length,
    width: level.rowBytes / 2,
    available,
    async *read(wanted) {
      const sampleOf = new Map(wanted.map((sample) => [refs[sample] as SampleRef, sample]));
      for (const left = store.inReadingOrder(level, [...sampleOf.keys()]); left.length > 0; ) {
        const batch = left.splice(0, readRowsMax);
        for (const [i, row] of (await wait(store.read(level, batch), 'cache')).entries())
          if (row && row !== 'bad') yield [sampleOf.get(batch[i] as SampleRef) as number, row];
      }
    },
    pause: () => wait(yieldAndCheck(link, revision), 'cache'),
  });
  if (scores.margins.every(Number.isNaN)) return { skipped: 'no class has samples in two groups' };
  return { digest: (await wait(link.store(encodeScores(scores)), 'cache')).digest };
}
