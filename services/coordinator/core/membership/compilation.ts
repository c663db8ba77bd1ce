// Chooses the job's compile mode from the trainers' compilation checks. It holds for all trainers and all later runs,
// because each mode has its own numerical results.

import { secondCheckSeconds } from '@thaw/common/failures/time-limits.ts';
import type { CompileChoice } from '@thaw/job/compilation.ts';
import { record } from '../state/event-log.ts';
import type { Decision } from '../state/events.ts';
import type { Member } from '../state/member.ts';
import { isDone, type JobState } from '../state/state.ts';
import { wantedNow } from './choose-members.ts';
import { memberOf } from './members.ts';

/** A guest's result is ignored, because a guest may not decide the job's engine. */
export function onCompileChecked(state: JobState, from: string, checked: CompileChoice): Decision {
  const member = memberOf(state, from);
  if (!member || member.isGuest || state.compilation) return { state, effects: [] };
  const members = state.members.map((other) => (other === member ? { ...member, checked } : other));
  return { state: { ...state, members }, effects: [] };
}

export function onFallbackWaited(state: JobState, seconds: number): Decision {
  if (!awaitsSecondCheck(state)) return { state, effects: [] };
  return { state: { ...state, fallbackWaitSeconds: (state.fallbackWaitSeconds ?? 0) + seconds }, effects: [] };
}

/** Records the best result, after any event. */
export function settleCompileMode(decision: Decision, now: number): Decision {
  const { state, effects } = decision;
  const results = state.members.flatMap(({ name, checked }) => (checked ? [{ trainer: name, ...checked }] : []));
  const [best] = results.sort((a, b) => a.rejected.length - b.rejected.length);
  if (!best || isDone(state) || awaitsSecondCheck(state)) return decision;
  const { trainer: _trainer, ...compilation } = best;
  const { fallbackWaitSeconds: _seconds, ...settled } = state;
  const members = state.members.map(({ checked: _checked, ...member }) => member);
  const waiting = members.filter(({ ready }) => !ready);
  return {
    state: record({ ...settled, compilation, members }, now, { kind: 'compileChecked', ...best }),
    effects: [...effects, ...waiting.map(({ incarnation }) => ({ kind: 'welcome', to: incarnation }) as const)],
  };
}

/**
 * Whether a fallback still waits for confirmation. A faulty node fails its trials sooner than a healthy node passes them,
 * so a second node must agree. If all requested trainers share one node, a second GPU must agree.
 */
export function awaitsSecondCheck(state: JobState): boolean {
  const reporters = state.members.filter(({ checked }) => checked);
  if (reporters.length === 0 || reporters.some(({ checked }) => checked?.rejected.length === 0)) return false;
  const nodes = new Set(reporters.map(nodeOf));
  if (nodes.size > 1 || (state.fallbackWaitSeconds ?? 0) >= secondCheckSeconds) return false;
  const replicas = state.members.filter(({ isGuest }) => !isGuest);
  // Pods that still pull their image are not members yet. Those of a suspended job return when it resumes.
  if (replicas.length < wantedNow({ ...state, suspended: null })) return true;
  const checking = replicas.filter(({ ready, checked }) => !ready && !checked);
  return checking.some((member) => reporters.length === 1 || !nodes.has(nodeOf(member)));
}

function nodeOf({ node, name }: Member): string {
  return node ?? name;
}

/** The choice that a resumed run starts with; undefined if its trainers have to run the check. */
export function resumedCompilation({ compilation, engine }: JobState): CompileChoice | undefined {
  if (!engine) return undefined;
  const { gpu, compileMode = 'off' } = engine.engineClass;
  return compilation?.gpu === gpu && compilation.mode === compileMode ? compilation : undefined;
}
