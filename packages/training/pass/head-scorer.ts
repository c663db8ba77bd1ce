// Scores the candidates of a head search by cross-validated ridge regression. One trainer scores a whole depth, from the
// same rows and in float64, so the result does not depend on which trainer that is.

import { groupBy } from '@thaw/common/data/group-by.ts';
import { searchedClassesMax, searchSamples } from '@thaw/common/data/search-samples.ts';
import { blockSizeOf } from '@thaw/graph/block-size.ts';
import type { HeadSearch } from '@thaw/graph/head-search/candidates.ts';
import { poolClip, storedShapeOf } from '@thaw/graph/head-search/clip-pooling.ts';
import type { HeadScore } from '@thaw/proto/gen/thaw/v1/HeadScore.ts';
import { defaultPenalty } from '@thaw/tasks/probes/linear-probe.ts';
import {
  canCrossValidate,
  type Example,
  predictLabels,
  probeAccuracy,
  probeAveragePrecision,
} from '@thaw/tasks/probes/probe-score.ts';
import { labelRulesOf } from '@thaw/tasks/tasks.ts';
import type { FeatureSource } from '../cache/feature-source.ts';
import type { SampleRef } from '../cache/level.ts';
import { labelsOf } from '../data/labels.ts';
import type { CommsLink } from '../link/comms-link.ts';
import type { JobContext } from '../stage/job-context.ts';
import type { SearchFeatures } from '../stage/search-features.ts';
import { firstView } from '../stage/train-refs.ts';
import { listedFrom } from '../step/reading-order.ts';
import type { ChunkExtractor } from './extract-chunks.ts';

export interface ScoringWork {
  readonly context: JobContext;
  readonly link: Pick<CommsLink, 'board'>;
  readonly depths: SearchFeatures;
  /** A cancellation point. */
  readonly pause: () => Promise<void>;
}

/** The samples of the search, in the view that the first stage starts with. */
export function searchRefs({ job, manifest }: JobContext): (SampleRef & { readonly fold: number })[] {
  return searchSamples(manifest).map((sample) => ({ ...sample, view: sample.set === 'train' ? firstView(job) : 0 }));
}

/** A chunk is one depth. */
export function headScorer(work: ScoringWork): ChunkExtractor {
  const { cuts, poolings } = work.context.job.model.search as HeadSearch;
  const scores: HeadScore[] = [];
  return {
    missingRows: cuts.map(() => 1),
    lookaheadRows: 0,
    room: () => 'job',
    async extract(depth, _upcoming, onScore) {
      const byPooling = await readExamples(work, work.depths.at(depth), poolings);
      for (const [index, pooling] of poolings.entries()) {
        const examples = byPooling[index] as Example[];
        const score = await scoreOf(work, examples);
        scores.push({ cut: cuts[depth] as string, pooling, score, samples: examples.length });
        onScore?.();
      }
    },
    flush: async () => undefined,
    scores: () => [...scores],
  };
}

/** Returns the readable samples for each pooling. */
async function readExamples(
  { context, link }: ScoringWork,
  source: FeatureSource,
  poolings: HeadSearch['poolings'],
): Promise<Example[][]> {
  const refs = searchRefs(context);
  const labels = frequentLabels(context, refs);
  const shape = storedShapeOf(context.graph);
  const examples = poolings.map((): Example[] => []);
  await source.fill(refs);
  const size = readBlocks * blockSizeOf(context.graph);
  for (let start = 0; start < refs.length; start += size) {
    const batch = refs.slice(start, start + size);
    await source.prepare(batch, listedFrom(refs, start + size));
    link.board.tick(0);
    for (const [i, ref] of batch.entries()) {
      const { features, present } = source.rows([ref], 1);
      const pooled = poolings.map((pooling) => poolClip(features, shape, pooling));
      // Every pooling covers all features, and the first one is the narrowest.
      if (!present[0] || !pooled[0]?.every(Number.isFinite)) continue;
      const sample = { fold: ref.fold, labels: labels[start + i] as number[] };
      for (const [index, vector] of pooled.entries()) examples[index]?.push({ ...sample, features: vector });
    }
  }
  return examples;
}

/** Number of blocks whose rows are requested from the store at once. */
const readBlocks = 8;

/** Each sample's class or tags, renumbered by descending frequency. Rare tags are left out. */
function frequentLabels(context: JobContext, refs: readonly SampleRef[]): number[][] {
  const labels = Array.from(labelsOf(context, refs), (label) => {
    if (typeof label === 'number') return [label];
    return label.kind === 'tags' ? [...label.tags] : [];
  });
  const frequent = [...groupBy(labels.flat(), (label) => label)]
    .sort(([, a], [, b]) => b.length - a.length)
    .slice(0, searchedClassesMax)
    .map(([label]) => label);
  return labels.map((own) => own.map((label) => frequent.indexOf(label)).filter((label) => label >= 0));
}

async function scoreOf({ context, link, pause }: ScoringWork, examples: readonly Example[]): Promise<number> {
  if (!canCrossValidate(examples)) return 0;
  const classes = Math.min(searchedClassesMax, context.manifest.classes.length);
  const predictions = await predictLabels(examples, classes, {
    penalty: context.job.model.search?.penalty ?? defaultPenalty,
    pause() {
      link.board.tick(0);
      return pause();
    },
  });
  const metric = labelRulesOf(context.job.task).stored === 'class' ? probeAccuracy : probeAveragePrecision;
  return metric(examples, predictions);
}
