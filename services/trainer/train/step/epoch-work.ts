// Types for the inputs of an epoch and the all-reduced result of a step.

import type { Train__Output } from '@thaw/proto/gen/thaw/v1/Train.ts';
import type { Collective, Generation, StepResult } from '../../collective/collective.ts';
import type { CommsLink } from '../../comms/comms-link.ts';
import type { JobContext } from '../stage/job-context.ts';
import type { StageRuntime } from '../stage/stage-runtime.ts';
import type { Checkpoints, StepDone } from './checkpoints.ts';
import type { StateTransfer } from './state-transfer.ts';
import type { StepGradients } from './step-gradients.ts';

export interface EpochWork {
  readonly directive: Train__Output;
  readonly term: number;
  readonly revision: number;
  readonly generation: Generation;
  /** This member's index in the generation. */
  readonly self: number;
  readonly context: JobContext;
  readonly runtime: StageRuntime;
  readonly collective: Pick<Collective, 'exchange'>;
  readonly gradients: StepGradients;
  readonly link: Pick<CommsLink, 'board' | 'check' | 'interruptible' | 'observe'>;
  readonly checkpoints: Pick<Checkpoints, 'known' | 'afterStep' | 'isHaltAgreed'>;
  /** The live transfer of the training state to members that lack it. */
  readonly handOver: StateTransfer;
  /** Called after each step with the step that the state has reached, and the sums of its epoch. */
  readonly applied: (step: number, sums: StepDone['sums']) => void;
}

/** A step's result, with the metric sums separated from the batch statistics. */
export interface SummedStep extends StepResult {
  /** The step's metric sums by name, such as the number of correct predictions. */
  readonly figures: Readonly<Record<string, number>>;
}
