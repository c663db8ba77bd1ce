// Fails or cancels a job. The failure is stored and sent to every trainer in its last directive.

import type { ErrorCode } from '@thaw/common/errors/catalogue.ts';
import { boundedText } from '@thaw/common/errors/thaw-error.ts';
import type { JobFailure } from '@thaw/results/phase.ts';
import { rateFactorOf, restartRateFactors } from '../stages/rate-check.ts';
import { record } from '../state/event-log.ts';
import type { Decision, Effect } from '../state/events.ts';
import { isDone, isTerminal, type JobState } from '../state/state.ts';
import { issueDirective } from './directive.ts';

export function fail(state: JobState, now: number, { message, ...which }: JobFailure, verdict?: string): Decision {
  if (isTerminal(state)) return { state, effects: [] };
  // The message is stored, logged and sent to trainers, so its length is bounded.
  const failure: JobFailure = {
    ...which,
    message: boundedText(message) + divergenceRemedy(state, which.code, message),
  };
  const failed: JobState = { ...state, phase: 'Failed', reason: failure.code, failure };
  const logged = record(failed, now, { kind: 'jobFailed', ...failure, ...(verdict && { verdict }) });
  return end(logged, { outcome: 'Failed', reason: `${failure.code}: ${failure.message}` });
}

/** An error that asks for a new run is about the frozen features, which no learning rate changes. */
function divergenceRemedy({ plan, cursor, stages }: JobState, code: ErrorCode, message: string): string {
  const stage = stages[cursor.stage];
  const restarted = stage && plan.restartedLowerRates?.[restartRateFactors.indexOf(rateFactorOf(plan, stage))];
  const setting = (restarted ?? plan.lowerRates)?.[cursor.stage];
  if (code !== 'NonFinite' || !setting || message.endsWith('start a new run')) return '';
  return `. To lower the learning rate, ${setting}`;
}

export function failWith(state: JobState, now: number, code: ErrorCode, message: string): Decision {
  return fail(state, now, { code, message });
}

/** Cancels the job unless training has finished, in which case the short export is allowed to complete. */
export function cancel(state: JobState, now: number, reason: string): Decision {
  if (isDone(state)) return { state, effects: [] };
  const failure: JobFailure = { code: 'Cancelled', message: reason };
  const cancelled: JobState = { ...state, phase: 'Cancelled', reason, failure };
  return end(record(cancelled, now, { kind: 'jobCancelled', reason }), { outcome: 'Cancelled', reason });
}

function end(state: JobState, finish: { readonly outcome: string; readonly reason: string }): Decision {
  const { state: directed, effects } = issueDirective(state, { kind: 'finish', ...finish });
  const ended: Effect = { kind: 'ended' };
  return { state: directed, effects: [...effects, ended] };
}
