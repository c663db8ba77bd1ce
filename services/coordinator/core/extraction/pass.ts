// The extraction pass. Before a run's first step, all trainers compute the frozen layers' features into the shared store,
// chunk by chunk. No member holds a training state yet, so trainers join and leave without a halt, and there may be more
// of them than shards. A resumed run repeats the pass, which takes no time if the store still has the features.

import type { Extracted__Output } from '@thaw/proto/gen/thaw/v1/Extracted.ts';
import { changeText } from '../membership/change-text.ts';
import { chosenMembers, isGeneration, isTraining } from '../membership/choose-members.ts';
import { directedMembers } from '../membership/directive.ts';
import { formGeneration, recordGeneration } from '../membership/generation.ts';
import { halt } from '../pauses/halting.ts';
import { rollBackToCheckpoint } from '../pauses/suspending.ts';
import { isTestSetInDoubt } from '../stages/bad-samples.ts';
import { addFeatureWork, noFeatureGain } from '../stages/feature-gain.ts';
import { directTraining } from '../stages/progression.ts';
import { record } from '../state/event-log.ts';
import type { Decision } from '../state/events.ts';
import type { JobState, TrainWork } from '../state/state.ts';
import { allChunks, assignChunks, countUnfinished, isStoreRefusing, withFinished } from './chunks.ts';
import { endSearchStep, searchStepOf, withScores } from './head-search.ts';

export function onExtracted(given: JobState, now: number, from: string, report: Extracted__Output): Decision {
  const featureGain = report.features && addFeatureWork(given.featureGain ?? noFeatureGain, [report.features]);
  const state = featureGain ? { ...given, featureGain } : given;
  const { directive, chunks } = state;
  const isCurrent = directive?.revision === report.revision && isTraining(state, { incarnation: from });
  if (!isCurrent || directive.work.kind !== 'pass' || !chunks) return { state, effects: [] };
  const left = withFinished(chunks, from, report);
  const { passStartedAt = state.resumed.at ? now : state.cursor.epochStartedAt, passWork = report.work } = state;
  const isOver = countUnfinished(left) === 0 || isStoreRefusing(left);
  if (searchStepOf(state)) {
    const searching = withScores({ ...state, chunks: left, passStartedAt }, report.scores);
    if (!isOver) return reassign(searching);
    return directTraining(endSearchStep(afterPass(searching, now), now), directive.work.train);
  }
  const unshared = Math.min(
    state.firstUnsharedStage ?? Number.POSITIVE_INFINITY,
    state.cursor.stage + Number(report.room === 'stage'),
  );
  const lacksRoom = report.refusals ? countUnfinished(left) > 0 && isOver : report.room !== 'job';
  const noted: JobState = {
    ...state,
    chunks: left,
    passStartedAt,
    ...(passWork && { passWork }),
    ...(lacksRoom && { firstUnsharedStage: unshared }),
  };
  return isOver ? endPass(noted, now, directive.work.train) : reassign(noted);
}

/** Updates the generation. New members get the current directive, and the others notice only their new chunks. */
export function regroupPass(state: JobState, before: JobState, now: number): Decision {
  const chosen = chosenMembers(state);
  if (isGeneration(state, chosen)) return { state, effects: [] };
  if (chosen.length === 0) return rollBackToCheckpoint(state, now);
  const to = chosen.filter((member) => !isTraining(state, member)).map(({ incarnation }) => incarnation);
  const formed = formGeneration(state, chosen, state.cursor.step + 1);
  const { state: assigned, effects } = reassign(recordGeneration(formed, now, changeText(state, before)));
  return { state: assigned, effects: to.length > 0 ? [{ kind: 'direct', to }, ...effects] : effects };
}

function reassign(state: JobState): Decision {
  const { chunks: before = allChunks(0) } = state;
  const chunks = assignChunks(before, new Set(directedMembers(state)));
  const to = Object.keys(chunks.assigned).filter((trainer) => chunks.assigned[trainer] !== before.assigned[trainer]);
  return { state: { ...state, chunks }, effects: to.length > 0 ? [{ kind: 'assignChunks', to }] : [] };
}

/** The epoch's clock stands still during a pass, and during each step of the head search. */
function afterPass({ passStartedAt, passWork: _, ...state }: JobState, now: number): JobState {
  const epochStartedAt = state.cursor.epochStartedAt + now - (passStartedAt ?? now);
  return { ...state, cursor: { ...state.cursor, epochStartedAt } };
}

/** A shorter pass is not worth an event. */
const loggedSecondsMin = 10;

function endPass(finished: JobState, now: number, train: TrainWork): Decision {
  const { chunks: _chunks, readsAllTests: _reads, badCheckedTestSamples: _bad, ...state } = afterPass(finished, now);
  // Only the whole set can show that the test would fail the job. The stored chunks' samples are not computed again.
  if (finished.cursor.step === 0 && isTestSetInDoubt(finished))
    return directTraining({ ...state, readsAllTests: true }, train);
  const { passStartedAt = now, passWork, cursor } = finished;
  const seconds = (now - passStartedAt) / 1000;
  const entry = {
    kind: 'featuresExtracted',
    stage: cursor.stage,
    seconds,
    madeCopies: passWork?.makesCopies ?? false,
  } as const;
  const passed: JobState = { ...state, isPassOver: true };
  const over = seconds >= loggedSecondsMin ? record(passed, now, entry) : passed;
  const chosen = chosenMembers(over);
  if (isGeneration(over, chosen) && chosen.length >= state.plan.trainersMin) return directTraining(over, train);
  return halt(over, now, { interrupted: { train, from: [] }, chosen, reason: changeText(over, state) });
}
