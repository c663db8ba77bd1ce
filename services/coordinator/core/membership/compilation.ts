// Records the job's compile mode. The first result of the compilation check counts for all trainers and all later runs,
// because each mode has its own numerical results.

import type { CompileChoice } from '@thaw/job/compilation.ts';
import { record } from '../state/event-log.ts';
import type { Decision } from '../state/events.ts';
import { isDone, type JobState } from '../state/state.ts';
import { memberOf } from './members.ts';

export function onCompileChecked(state: JobState, now: number, from: string, compilation: CompileChoice): Decision {
  const member = memberOf(state, from);
  if (!member || state.compilation || isDone(state)) return { state, effects: [] };
  const waiting = state.members.filter(({ ready }) => !ready);
  return {
    state: record({ ...state, compilation }, now, { kind: 'compileChecked', trainer: member.name, ...compilation }),
    effects: waiting.map(({ incarnation }) => ({ kind: 'welcome', to: incarnation })),
  };
}
