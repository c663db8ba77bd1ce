// The stage cache key: a digest of everything that can affect a stage's result. Stages with the same key have bitwise
// identical weights, optimizer state, counters, best epoch and metrics in any job.

import { type Digest, digestOfJson } from '@thaw/common/data/digest.ts';
import { invariant } from '@thaw/common/errors/thaw-error.ts';
import { numericsVersion } from '@thaw/job/settings-digests.ts';
import { lastAcceptedStage, lastEpochOf } from './accepted-stages.ts';
import { rankedSet } from './ranking.ts';
import type { StageRecord, StoredState } from './stage-record.ts';
import type { JobState, StageResult } from './state.ts';

/** The states and counters that a stage starts with. */
export interface StageInput {
  /** Digests of the state after the previous stage, and of the best one of the last stage that was not rolled back. */
  readonly state: string;
  readonly best: string;
  /** The last epoch and step before the stage, counted over the whole job. */
  readonly epoch: number;
  readonly step: number;
}

/** The key of a stage, known once a trainer is ready. `input` is null for the first stage. */
export function stageKey(state: Keyed, stage: number, input: StageInput | null): Digest {
  const facts = state.plan.stages[stage]?.facts;
  invariant(facts !== undefined, `stage ${stage} must exist`);
  return keyOf(state, stage, { kind: 'thaw-stage', stage: facts, input });
}

/** The key under which a longer stage can reuse this stage's epochs. Null if the number of epochs affects them. */
export function epochsKey(state: Keyed, stage: number, input: StageInput | null): Digest | null {
  const facts = state.plan.stages[stage]?.epochFacts;
  return facts === undefined ? null : keyOf(state, stage, { kind: 'thaw-epochs', stage: facts, input });
}

type Keyed = Pick<JobState, 'plan' | 'engine' | 'stages'>;

function keyOf(
  state: Keyed,
  stage: number,
  stageFields: { kind: string; stage: string; input: StageInput | null },
): Digest {
  const { plan, engine } = state;
  const ranked = rankedSet(state, stage);
  invariant(engine !== null, 'the engine is known');
  const { engineClass, probeDigest, stageProbeDigests } = engine;
  const { graph, previousGraph, weights } = plan.artifacts;
  return digestOfJson({
    ...stageFields,
    release: plan.release,
    numericsVersion,
    engineClass,
    // The determinism check does not cover the update, and a GPU's has had other rounding.
    ...(engineClass.device === 'GPU' && { update: 'fused' }),
    // If a trainer reports one determinism check for all stages, each stage's key depends on all of them.
    probe: stageProbeDigests[stage] ?? probeDigest,
    job: plan.facts,
    data: plan.dataDigest,
    graph,
    ...(previousGraph !== undefined && { oldGraph: previousGraph }),
    weights,
    // The blocks that the stage's `ranked(n)` resolves to.
    ...(ranked && { ranked }),
  });
}

/** The input of the stage after these finished ones (at least one). `latestState` is the state after them. */
export function inputAfter(stages: readonly StageRecord[], latestState: StoredState): StageInput {
  const last = stages.at(-1);
  const best = lastAcceptedStage(stages) ? lastAcceptedStage(stages)?.best?.stored : latestState;
  invariant(last !== undefined && best != null, 'a finished stage has a stored best state');
  const { firstStep, steps } = last;
  return {
    state: latestState.digest,
    best: best.digest,
    epoch: lastEpochOf(last, latestState),
    step: firstStep + steps - 1,
  };
}

export function inputOf(results: readonly StageResult[]): StageInput | null {
  const last = results.at(-1);
  const records = results.map(({ record }) => record);
  return last ? inputAfter(records, last.latestState) : null;
}
