// Converts a trainer's message into a core event. Heartbeats and acknowledgments produce no event, because no decision
// depends on them.

import type { CompileChoice } from '@thaw/job/compilation.ts';
import type { BadSamples__Output } from '@thaw/proto/gen/thaw/v1/BadSamples.ts';
import type { TrainerMessage__Output } from '@thaw/proto/gen/thaw/v1/TrainerMessage.ts';
import type { CoreEvent } from '../core/state/events.ts';

export type SampleFilter = (samples: BadSamples__Output['samples']) => BadSamples__Output['samples'];

export function coreEvent(
  from: string,
  message: TrainerMessage__Output,
  firstSeen: SampleFilter,
  isReplaced = false,
): CoreEvent | null {
  if (message.hello) return { kind: 'hello', hello: message.hello };
  if (message.compileChecked) return { kind: 'compileChecked', from, choice: message.compileChecked as CompileChoice };
  if (message.ready) return { kind: 'ready', from, ready: message.ready };
  if (message.extracted) return { kind: 'extracted', from, extracted: message.extracted };
  if (message.report) return { kind: 'report', from, report: message.report };
  if (message.checkpointTaken) return { kind: 'checkpointTaken', from, taken: message.checkpointTaken };
  if (message.bestStored) return { kind: 'bestStored', stored: message.bestStored };
  if (message.failure) return { kind: 'failure', from, failure: message.failure, ...(isReplaced && { isReplaced }) };
  if (message.cacheProblem) return { kind: 'cacheProblem', from, message: message.cacheProblem.message };
  if (message.leaving) return { kind: 'leaving', from, reason: message.leaving.reason };
  if (message.goodbye) return { kind: 'goodbye', from, reason: message.goodbye.reason };
  if (message.badSamples) {
    const samples = firstSeen(message.badSamples.samples);
    return samples.length > 0 ? { kind: 'badSamples', from, samples } : null;
  }
  return null;
}
