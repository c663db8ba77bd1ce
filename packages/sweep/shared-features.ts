// Trials that unfreeze different layers have different cache boundaries. Setting `trainers.cache.alsoFor` lets the
// first trial cache the features of all trials in one pass.

import { canonicalJson } from '@thaw/common/data/digest.ts';
import { rankedCount } from '@thaw/graph/stages/ranked.ts';
import { resolveStages } from '@thaw/job/resolve.ts';
import { alsoForMax, type JobFile } from '@thaw/job/schema/job.ts';
import type { Trial } from './compare-trials.ts';
import { jobsOfValues, type ParsedSweep, trialName } from './parse-sweep.ts';

/** Assumed number of backbone blocks. Stages that a preset adds for further blocks are not cached in advance. */
const blocks = 2;

/** The job that starts a trial, in the full Kubernetes form. */
export function trialJobWithSharedFeatures(
  parsed: ParsedSweep,
  { number, settings }: Pick<Trial, 'number' | 'settings'>,
): object {
  const { given, job } = parsed.trialJob(trialName(parsed.sweep, number), settings);
  const trialSelections = new Set(selectionsOf(job).keys());
  const others = jobsOfValues(parsed).filter((other) => isSameModel(other.job, job));
  const otherSelections = new Map(others.flatMap((other) => [...selectionsOf(other.job)]));
  const alsoFor = [...otherSelections]
    .flatMap(([name, select]) => (trialSelections.has(name) ? [] : [select]))
    .slice(0, alsoForMax);
  const { spec } = given as { readonly spec: { readonly trainers?: { readonly cache?: object } } };
  if (alsoFor.length === 0 || job.spec.trainers.cache?.alsoFor) return given;
  const trainers = { ...spec.trainers, cache: { ...spec.trainers?.cache, alsoFor } };
  return { ...given, spec: { ...spec, trainers } };
}

function isSameModel(one: JobFile, other: JobFile): boolean {
  return canonicalJson(one.spec.model) === canonicalJson(other.spec.model);
}

/** The distinct `trainable` lists of a job's stages, except `ranked(n)`, which is resolved at run time. */
function selectionsOf({ spec }: JobFile): Map<string, readonly string[]> {
  const selections = resolveStages(spec, { blocks }).map(({ select }) => select);
  return new Map(selections.filter((select) => rankedCount(select) === null).map((select) => [select.join(), select]));
}
