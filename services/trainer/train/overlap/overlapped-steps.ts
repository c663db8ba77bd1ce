// Runs the steps of a directive as a pipeline of two tasks on one thread. One computes micro-batches without a pause, and
// the other all-reduces and applies each step in the meantime. Step n needs only the update of step n - 2. After a halt
// or a failure, the step that was computed ahead is dropped, and the state is that of the last step that was yielded.

import { stopStepOf } from '@thaw/schedule/rounds.ts';
import type { RoundOutcome } from '../step/epoch-work.ts';
import { microBatches } from '../step/micro-batches.ts';
import type { RunningEpoch } from '../step/running-epoch.ts';
import { stepOutcome } from '../step/synchronous-step.ts';
import type { Overlap, OverlappedStep, UploadedShard } from './overlap.ts';

/** What the two tasks tell each other about a step. */
interface Handover {
  /** Resolves when all of the member's shards are queued. */
  readonly computed: Deferred<ComputedStep>;
  /** Resolves when the update is queued, or was skipped. */
  readonly updated: Deferred<void>;
}

interface ComputedStep {
  readonly step: OverlappedStep;
  readonly collected: ReturnType<OverlappedStep['collect']>;
}

interface Pipeline {
  readonly epoch: RunningEpoch;
  readonly overlap: Overlap;
  /** The steps that have begun, and are not closed. */
  readonly open: Set<OverlappedStep>;
  at(step: number): Handover;
  isStopped: boolean;
}

export async function* overlappedSteps(running: RunningEpoch): AsyncGenerator<RoundOutcome> {
  // The clock follows the computing task, so `exchange` is only the time for which that task waits.
  let part: Parameters<RunningEpoch['enter']>[0] = 'compute';
  const enter: RunningEpoch['enter'] = (next) => {
    part = next;
    running.enter(next);
  };
  const epoch = { ...running, enter };
  const handovers = new Map<number, Handover>();
  const at = (step: number): Handover => {
    if (!handovers.has(step)) handovers.set(step, { computed: deferred(), updated: deferred() });
    return handovers.get(step) as Handover;
  };
  const pipeline: Pipeline = { epoch, overlap: epoch.runtime.beginOverlap(), open: new Set(), at, isStopped: false };
  const computing = computeSteps(pipeline);
  let step = epoch.directive.firstStep;
  try {
    for (; step <= stopStepOf(epoch.directive); step++) {
      const outcome = await reduceStep(pipeline, step);
      handovers.delete(step - 2);
      yield outcome;
      enter(part);
    }
  } finally {
    pipeline.isStopped = true;
    for (const waiting of [step, step + 1]) at(waiting).updated.resolve();
    await computing;
    for (const one of pipeline.open) await one.close();
    pipeline.overlap.dispose();
  }
}

/** Never rejects. A failure goes to the task that waits for the step, which first applies the step before it. */
async function computeSteps(pipeline: Pipeline): Promise<void> {
  const { epoch, overlap, open, at } = pipeline;
  const { directive, shards, generation } = epoch;
  const batches = uploadedAhead(epoch, overlap);
  let number = directive.firstStep;
  try {
    for (; number <= stopStepOf(directive); number++) {
      epoch.enter('exchange');
      if (number - 2 >= directive.firstStep) await at(number - 2).updated.promise;
      if (pipeline.isStopped) return;
      epoch.enter('compute');
      const step = overlap.begin(number);
      open.add(step);
      for (const _ of shards) {
        const { value: shard } = await batches.next();
        if (pipeline.isStopped) return shard?.dispose();
        step.add(shard as UploadedShard);
        epoch.link.board.tick((shard as UploadedShard).count);
      }
      const collected = step.collect(generation.members.length === 1);
      collected.catch(() => undefined);
      at(number).computed.resolve({ step, collected });
    }
    epoch.enter('exchange');
  } catch (thrown) {
    at(number).computed.reject(thrown);
  } finally {
    await batches.return();
  }
}

/** Starts each upload before the previous micro-batch is handed out, so that it does not wait for that one's kernels. */
async function* uploadedAhead(epoch: RunningEpoch, overlap: Overlap): AsyncGenerator<UploadedShard, void> {
  let [ready, uploading]: [UploadedShard | null, Promise<UploadedShard> | null] = [null, null];
  try {
    for await (const work of microBatches(epoch, epoch.directive)) {
      ready = await uploading;
      uploading = overlap.upload(work);
      uploading.catch(() => undefined);
      if (ready) yield ready;
    }
    if (uploading) yield await uploading;
  } finally {
    ready?.dispose();
    (await uploading?.catch(() => null))?.dispose();
  }
}

async function reduceStep({ epoch, open, at }: Pipeline, number: number): Promise<RoundOutcome> {
  const { computed, updated } = at(number);
  const { step, collected } = await computed.promise;
  const [round, local] = [{ first: number, last: number }, await collected];
  const reduced = await epoch.allReduce(round, local);
  const outcome = await stepOutcome(epoch, { round, local, reduced }, (result, learningRate) =>
    step.apply(result, learningRate, updated.resolve),
  );
  if (!outcome.applied) step.skip();
  updated.resolve();
  await step.close();
  open.delete(step);
  return outcome;
}

interface Deferred<T> {
  readonly promise: Promise<T>;
  resolve(value: T): void;
  reject(reason: unknown): void;
}

/** Promise.withResolvers(), which Node.js 20 lacks. A rejection may go unobserved. */
function deferred<T>(): Deferred<T> {
  let settle = {} as Omit<Deferred<T>, 'promise'>;
  const promise = new Promise<T>((resolve, reject) => {
    settle = { resolve, reject };
  });
  promise.catch(() => undefined);
  return { promise, ...settle };
}
