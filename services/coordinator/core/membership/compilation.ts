// Chooses the job's compile mode from the trainers' compilation checks. It holds for all trainers and all later runs,
// because each mode has its own numerical results.

import type { CompileChoice } from '@thaw/job/compilation.ts';
import { record } from '../state/event-log.ts';
import type { Decision } from '../state/events.ts';
import { isDone, type JobState } from '../state/state.ts';
import { memberOf } from './members.ts';

/** A guest's result is ignored, because a guest may not decide the job's engine. */
export function onCompileChecked(state: JobState, from: string, checked: CompileChoice): Decision {
  const member = memberOf(state, from);
  if (!member || member.isGuest || state.compilation) return { state, effects: [] };
  const members = state.members.map((other) => (other === member ? { ...member, checked } : other));
  return { state: { ...state, members }, effects: [] };
}

/**
 * Records the best result, after any event. A fallback waits for a second result if another trainer can give one, because
 * a faulty node fails its trials sooner than a healthy node passes them.
 */
export function settleCompileMode(decision: Decision, now: number): Decision {
  const { state, effects } = decision;
  const results = state.members.flatMap(({ name, checked }) => (checked ? [{ trainer: name, ...checked }] : []));
  const [best] = results.sort((a, b) => a.rejected.length - b.rejected.length);
  if (!best || isDone(state)) return decision;
  const waiting = state.members.filter(({ ready }) => !ready);
  const expectsSecond = results.length === 1 && waiting.some(({ checked, isGuest }) => !checked && !isGuest);
  if (best.rejected.length > 0 && expectsSecond) return decision;
  const { trainer: _trainer, ...compilation } = best;
  const members = state.members.map(({ checked: _checked, ...member }) => member);
  return {
    state: record({ ...state, compilation, members }, now, { kind: 'compileChecked', ...best }),
    effects: [...effects, ...waiting.map(({ incarnation }) => ({ kind: 'welcome', to: incarnation }) as const)],
  };
}

/** The choice that a resumed run starts with; undefined if its trainers have to run the check. */
export function resumedCompilation({ compilation, engine }: JobState): CompileChoice | undefined {
  if (!engine) return undefined;
  const { gpu, compileMode = 'off' } = engine.engineClass;
  return compilation?.gpu === gpu && compilation.mode === compileMode ? compilation : undefined;
}
