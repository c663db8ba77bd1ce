// Scores the candidates of a head search by cross-validated ridge regression. One trainer scores a whole depth, from the
// same rows and in float64, so the result does not depend on which trainer that is.

import { groupBy } from '@thaw/common/data/group-by.ts';
import { searchedClassesMax, searchSamples } from '@thaw/common/data/search-samples.ts';
import { usableCpuCores } from '@thaw/common/system/cpu-cores.ts';
import { elementsOf } from '@thaw/common/tensors/tensor.ts';
import { blockSizeOf } from '@thaw/graph/block-size.ts';
import type { HeadSearch } from '@thaw/graph/head-search/candidates.ts';
import { storedShapeOf } from '@thaw/graph/head-search/clip-pooling.ts';
import type { HeadScore } from '@thaw/proto/gen/thaw/v1/HeadScore.ts';
import { defaultPenalty } from '@thaw/tasks/probes/linear-probe.ts';
import type { ProbeProblem } from '@thaw/tasks/probes/probe-thread.ts';
import { labelRulesOf } from '@thaw/tasks/tasks.ts';
import type { FeatureSource } from '../cache/feature-source.ts';
import type { FeatureStore } from '../cache/feature-store.ts';
import type { SampleRef } from '../cache/level.ts';
import { labelsOf } from '../data/labels.ts';
import type { CommsLink } from '../link/comms-link.ts';
import type { JobContext } from '../stage/job-context.ts';
import type { SearchFeatures } from '../stage/search-features.ts';
import { firstView } from '../stage/train-refs.ts';
import { listedFrom } from '../step/reading-order.ts';
import { type ScoredDepth, startScoring } from './depth-scores.ts';
import type { ChunkExtractor } from './extract-chunks.ts';

export interface ScoringWork {
  readonly context: JobContext;
  readonly link: Pick<CommsLink, 'board'>;
  readonly store: FeatureStore;
  readonly depths: SearchFeatures;
  /** A cancellation point. */
  readonly pause: () => Promise<void>;
}

/** The samples of the search, in the view that the first stage starts with. */
export function searchRefs({ job, manifest }: JobContext): (SampleRef & { readonly fold: number })[] {
  return searchSamples(manifest).map((sample) => ({ ...sample, view: sample.set === 'train' ? firstView(job) : 0 }));
}

/** A chunk is one depth. A GPU trainer has cores to spare, and scores several depths at once. */
export function headScorer(work: ScoringWork): ChunkExtractor {
  const { job } = work.context;
  const { cuts, poolings } = job.model.search as HeadSearch;
  const threads = job.trainers.gpus > 0 ? Math.min(cuts.length, usableCpuCores()) : 1;
  const scores: HeadScore[] = [];
  const started = new Map<number, ScoredDepth>();
  const pause = (): Promise<void> => {
    work.link.board.tick(0);
    return work.pause();
  };
  return {
    missingRows: cuts.map(() => 1),
    lookaheadRows: Math.max(0, threads - 2),
    room: () => 'job',
    async extract(depth, upcoming, onScore) {
      const refs = searchRefs(work.context);
      for (const one of [depth, ...upcoming].slice(0, threads).filter((one) => !started.has(one))) {
        const problem = await readProblem(work, work.depths.at(one), refs);
        started.set(one, await startScoring(problem, { store: work.store, ref: refs[0] as SampleRef, pause }));
      }
      const scored = started.get(depth) as ScoredDepth;
      for (const [index, score] of (await scored.scores).entries())
        scores.push({ cut: cuts[depth] as string, pooling: poolings[index] as string, ...score });
      onScore?.();
      await scored.keep();
    },
    flush: async () => undefined,
    scores: () => [...scores],
  };
}

async function readProblem(
  { context, link }: ScoringWork,
  source: FeatureSource,
  refs: ReturnType<typeof searchRefs>,
): Promise<ProbeProblem> {
  const { job, graph, manifest } = context;
  const { poolings, penalty = defaultPenalty } = job.model.search as HeadSearch;
  const [labels, shape] = [frequentLabels(context, refs), storedShapeOf(graph)];
  const floats = elementsOf(shape);
  const features = new Float32Array(refs.length * floats);
  const present: boolean[] = [];
  await source.fill(refs);
  const size = readBlocks * blockSizeOf(graph);
  for (let start = 0; start < refs.length; start += size) {
    const batch = refs.slice(start, start + size);
    await source.prepare(batch, listedFrom(refs, start + size));
    link.board.tick(0);
    const into = features.subarray(start * floats, (start + batch.length) * floats);
    present.push(...source.rows(batch, batch.length, into).present);
  }
  return {
    features,
    shape,
    samples: refs.map(({ fold }, row) => (present[row] ? { fold, labels: labels[row] as number[] } : null)),
    poolings,
    classes: Math.min(searchedClassesMax, manifest.classes.length),
    hasTags: labelRulesOf(job.task).stored !== 'class',
    penalty,
  };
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
