// The members' reports on the current directive, one per member. They are not stored: after a restart, the directive is
// resent and every trainer repeats its report.

import type { Generation } from './member.ts';
import type { JobState, Pending, Result } from './state.ts';

export const nothingPending: Pending = {
  results: {},
  schedules: [],
  checkpoints: [],
  dropped: [],
  writing: [],
  testSums: null,
};

/** Records a member's first report; a repetition changes nothing. */
export function withResult(state: JobState, from: string, result: Result): JobState {
  if (state.pending.results[from]) return state;
  return { ...state, pending: { ...state.pending, results: { ...state.pending.results, [from]: result } } };
}

/** The results of all members, in the generation's order; null while one is missing. */
export function allResults(state: JobState, generation: Generation): readonly Result[] | null {
  const results = generation.members.map(({ incarnation }) => state.pending.results[incarnation]);
  return results.every((result) => result !== undefined) ? results : null;
}
