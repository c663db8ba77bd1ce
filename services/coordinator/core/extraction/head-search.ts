// The head search chooses the backbone's depth and the head's pooling before the first stage (ADR 39). Its two steps are
// handed out in chunks like the extraction pass that follows them, so trainers may join and leave at any time.

import { candidatesOf, type HeadSearch, isSameCandidate } from '@thaw/graph/head-search/candidates.ts';
import type { HeadScore__Output } from '@thaw/proto/gen/thaw/v1/HeadScore.ts';
import type { ChosenHead, HeadScore } from '@thaw/tasks/evaluation/measurements.ts';
import { record } from '../state/event-log.ts';
import type { JobState } from '../state/state.ts';

type SearchState = Pick<JobState, 'plan' | 'head' | 'headScores'>;

/** Null if the job has no search, or has finished it. */
export function searchStepOf({ plan, head, headScores }: SearchState): 'candidates' | 'scores' | null {
  if (!plan.headSearch || head) return null;
  return headScores ? 'scores' : 'candidates';
}

/** The number of chunks in the current step of the search, or else in the pass over all samples. */
export function passChunks(state: SearchState): number {
  const { headSearch, chunks = 0 } = state.plan;
  if (!headSearch || state.head) return chunks;
  return state.headScores ? headSearch.cuts.length : headSearch.chunks;
}

/** Trainers repeat their scores in every report. */
export function withScores(state: JobState, reported: readonly HeadScore__Output[]): JobState {
  const { headScores } = state;
  if (!headScores) return state;
  const added = reported.filter((score) => !headScores.some((known) => isSameCandidate(known, score)));
  return { ...state, headScores: [...headScores, ...added] };
}

/** Ends the step whose chunks are all finished. */
export function endSearchStep(state: JobState, now: number): JobState {
  const { chunks: _, headScores, ...rest } = state;
  if (!headScores) return { ...rest, headScores: [] };
  return withHead(rest, now, chooseHead(state.plan.headSearch as HeadSearch, headScores));
}

/** Adopts the head that this job or a cached stage has chosen. */
export function withHead(state: JobState, now: number, head: ChosenHead | undefined): JobState {
  if (!head || state.head) return state;
  const { chunks: _chunks, headScores: _scores, ...rest } = state;
  return record({ ...rest, head }, now, { kind: 'headChosen', ...head });
}

/**
 * The one-standard-error rule (Breiman et al., 1984): the first candidate that is within a standard error of the best.
 * The best of many noisy scores is optimistic, so a job leaves its default only for a lead of two standard errors.
 */
export function chooseHead(search: HeadSearch, scores: readonly HeadScore__Output[]): ChosenHead {
  const candidates = candidatesOf(search).map((candidate) => ({
    ...candidate,
    score: scores.find((one) => isSameCandidate(one, candidate))?.score ?? 0,
  }));
  const samples = Math.max(0, ...scores.map((one) => one.samples));
  const eligible = withSafeDepth(candidates, search);
  const best = bestScore(eligible);
  // One more success and one more failure keep the error of a perfect score above zero.
  const smoothed = (best * samples + 1) / (samples + 2);
  const standardError = Math.sqrt((smoothed * (1 - smoothed)) / samples);
  const isClose = ({ score }: HeadScore, index: number) => score >= best - (index === 0 ? 2 : 1) * standardError;
  const { cut, pooling } = eligible.find(isClose) as HeadScore;
  return { cut, pooling, samples, candidates };
}

function withSafeDepth(candidates: readonly HeadScore[], { depthLeadMin }: HeadSearch): readonly HeadScore[] {
  if (depthLeadMin === undefined) return candidates;
  const deepest = candidates.find(({ score }) => score >= bestScore(candidates) - depthLeadMin);
  return candidates.filter(({ cut }) => cut === deepest?.cut);
}

function bestScore(candidates: readonly HeadScore[]): number {
  return Math.max(...candidates.map(({ score }) => score));
}
