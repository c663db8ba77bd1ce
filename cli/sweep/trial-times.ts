// Estimates the duration of each part of a trial from its compute cost at typical CPU speed, as `thaw plan` does for a
// job.

import { digestOfJson } from '@thaw/common/data/digest.ts';
import { maxJobSeconds } from '@thaw/coordinator/core/progress/remaining-time.ts';
import { isCachedEarlier, prefixComputes, widestCuts } from '@thaw/graph/stages/feature-levels.ts';
import { hashSplitOf } from '@thaw/job/resolve.ts';
import { macProfile } from '@thaw/plan/device-profile.ts';
import type { PreparedJob } from '@thaw/plan/prepared-job.ts';
import { cachedSamples, viewsUsed } from '@thaw/plan/trainer-needs.ts';
import type { StageTimes, TrialTimes } from '@thaw/sweep/sweep-times.ts';

/** Seconds in which a trial's processes start, load the model and end. */
const processSeconds = 8;

/** Returns null if the trainers' speed is unknown. */
export function trialTimes(prepared: PreparedJob): TrialTimes | null {
  const { usualTimes, replicas } = prepared.plan;
  if (!usualTimes) return null;
  return {
    startSeconds: processSeconds + (usualTimes.probeSeconds ?? 0),
    testSeconds: usualTimes.testSeconds / replicas,
    stages: stageTimes(prepared),
  };
}

function stageTimes(prepared: PreparedJob): StageTimes[] {
  const { job, graph, modelDigest, plan } = prepared;
  const { augment, views, split, source } = job.data;
  // Folds of one dataset differ only in their splits, so they share cached features.
  const data = hashSplitOf(split).fold ? source : plan.dataDigest;
  const featureKey = { modelDigest, data, input: job.model.preprocessing, augment, views };
  const cuts = widestCuts(graph, job.stages);
  const regular = prepared.stages.filter(({ stage }) => !stage.isFallback);
  return regular.map((planned, index) => {
    const { stage, partition, plan: stagePlan } = planned;
    const rows = prefixComputes(partition) ? cachedSamples(prepared, viewsUsed(prepared, stagePlan), stage) : 0;
    // Features after a previously trained layer depend on all earlier stages.
    const isTrained = cuts.slice(0, index).some(({ trained }) => partition.prefix.some((path) => trained.has(path)));
    const before = isTrained ? plan.stages.slice(0, index).map(({ facts }) => facts) : [];
    return {
      trainSeconds: trainSeconds(prepared, index),
      features: digestOfJson([featureKey, partition.boundary, before]),
      passSeconds: (rows * macProfile(prepared)(planned).frozenSeconds) / plan.replicas,
      isStoredBefore: isCachedEarlier(cuts, index),
    };
  });
}

/** Estimates a stage's training time, excluding the first pass through the frozen layers. */
function trainSeconds({ plan }: PreparedJob, index: number): number {
  const [stage, times] = [plan.stages[index], plan.usualTimes?.stages[index]];
  if (!stage || !times) return 0;
  const alone = { stages: [{ ...times, passSeconds: 0 }], testSeconds: 0 };
  return maxJobSeconds({ ...plan, stages: [stage], usualTimes: alone }) ?? 0;
}
