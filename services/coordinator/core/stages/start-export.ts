// Ends a job's training: decides whether the tested model is exported, and releases the trainers.

import { metricText } from '@thaw/results/metric-text.ts';
import { issueDirective } from '../membership/directive.ts';
import { fail } from '../membership/failing.ts';
import type { Decision } from '../state/events.ts';
import type { JobState } from '../state/state.ts';

/** Exports the tested model, unless a language model's validation loss has risen. The test set decides nothing. */
export function exportUnlessWorse(state: JobState, now: number): Decision {
  const { plan, baseline, stages, test: tested } = state;
  const initial = baseline?.validation;
  const trained = stages.flatMap(({ epochs }) => epochs).find(({ epoch }) => epoch === tested?.epoch)?.validation;
  if (!initial || !trained || trained.loss <= initial.loss || plan.keepsWorseModel || plan.isToFinish)
    return exportResult(state);
  const [before, after] = [initial.loss, trained.loss].map((loss) => metricText('loss', loss));
  const message =
    `training made the model worse: its validation loss rose from ${before} to ${after}, so it is not exported; ` +
    'start again with a lower learning rate or more data, or export it anyway by resuming with --finish';
  return fail(state, now, { code: 'WorseThanBefore', message });
}

/** Releases the trainers and requests the export of the trained model. */
export function exportResult(state: JobState): Decision {
  // Unfinished checkpoints are of no use once training is over.
  const pending = { ...state.pending, schedules: [], checkpoints: [] };
  const exporting: JobState = { ...state, pending, phase: 'Exporting', reason: 'writing the model and the report' };
  const { state: directed, effects } = issueDirective(exporting, {
    kind: 'finish',
    outcome: 'Trained',
    reason: 'the job is trained and tested',
  });
  return { state: directed, effects: [...effects, { kind: 'export' }] };
}
