// The replica of CPU jobs: a second TrainState, which the ordinary optimizer updates in place.

import { invariant } from '@thaw/common/errors/thaw-error.ts';
import { copyBytes } from '@thaw/common/system/copy-bytes.ts';
import { nonFiniteBits } from '@thaw/common/wire/frames/announcement.ts';
import type { MicroBatchGradient } from '@thaw/engine/engine.ts';
import { statisticsNames } from '@thaw/graph/stages/batch-statistics.ts';
import { maximaOf } from '../collective/core/gradient-sum.ts';
import { pooledMoments, shardStatistics, updateRunningStatistics } from '../state/batch-statistics.ts';
import { powerOf } from '../state/optimizers.ts';
import { type TensorState, type TrainState, valuesOf } from '../state/train-state.ts';
import { applyUpdate } from '../state/update-rule.ts';
import { updateAverage } from '../state/weight-averages.ts';
import type { StepOptions } from '../step/training-step.ts';
import { localRule, type Replica, type ScheduledRound, wordMaxima } from './replica.ts';
import { addChange, applyMeanChange, courseOf, type TensorWords, wordFormat, wordKeys } from './round-words.ts';

/** Memory that the rounds of a stage reuse. */
export interface ReplicaMemory {
  readonly local: TrainState;
  readonly words: Int32Array;
}

export function cpuReplica(options: StepOptions, round: ScheduledRound, { local, words }: ReplicaMemory): Replica {
  const { model, program, state, shards, statistics } = options;
  const { layout } = program;
  const names = layout.entries.map(({ name }) => name);
  const runningNames = statisticsNames(statistics.layout);
  const statisticsRule = { ...statistics, reference: valuesOf(state, runningNames) };
  const shardSamples = statistics.samplesMax / shards;
  const rule = localRule(options.rule, shards);
  const tensorsIn = tensorWords(options, round);
  let computed: (MicroBatchGradient & { readonly step: number; readonly count: number }) | null = null;
  const last = (): NonNullable<typeof computed> => {
    invariant(computed !== null, 'a local step begins with its backward pass');
    return computed;
  };
  words.fill(0);
  return {
    beginShard() {
      for (const name of [...names, ...runningNames]) copyTensor(state, local, name);
      model.writeWeights(valuesOf(local, names));
    },
    prefetch: (work) => work,
    backward(step, { batch, count }, buffer) {
      computed = { ...program.gradients(batch, buffer()), step, count };
    },
    measure() {
      const { gradient, loss, metrics } = last();
      const maxima = maximaOf(layout, [gradient]);
      return { loss, metrics, nonFinite: [...maxima.keys()].filter((i) => (maxima[i] as number) >= nonFiniteBits) };
    },
    update() {
      const { gradient, moments, step, count } = last();
      // A skipped step counts too, so that all shards follow one course.
      for (const name of names) tensorOf(local, name).updates = tensorOf(state, name).updates + step - round.first;
      const learningRate = round.learningRates[step - round.first] as number;
      const applied = applyUpdate(local, layout, { rule, learningRate, reduced: { step, gradient, weight: count } });
      updateRunningStatistics(local, statistics.layout, { pooled: moments, set: false });
      model.writeWeights(valuesOf(local, names));
      return applied;
    },
    endShard(shard) {
      const keys = wordKeys(round, shard);
      for (const [i, tensor] of tensorsIn(words).entries()) addChange(tensor, tensorOf(local, names[i]), keys);
      return shardStatistics(statisticsRule, runningValues(local, statistics), shardSamples);
    },
    sum: () => ({
      maxima: wordMaxima(names.length),
      statistics: new BigInt64Array(0),
      pieceEnds: [words.length],
      write(_piece, _exponents, parts) {
        copyBytes(parts, words);
        return true;
      },
    }),
    average({ sums, isLocal, weight, statistics: measured }) {
      const steps = round.learningRates.length;
      const { emaDecay, stage } = options.rule;
      for (const tensor of tensorsIn(isLocal ? words : sums)) {
        applyMeanChange(tensor, weight);
        tensor.shared.updates += steps;
        if (emaDecay !== null) updateAverage(tensor.shared, { stage: stage.index, decay: powerOf(emaDecay, steps) });
      }
      const pooled = pooledMoments(statisticsRule, measured, weight * shardSamples);
      updateRunningStatistics(state, statistics.layout, { pooled, set: true });
      for (const name of runningNames) tensorOf(state, name).updates += steps - 1;
    },
    dispose: () => model.writeWeights(valuesOf(state, [...names, ...runningNames])),
  };
}

/** Returns a function that splits a vector of words by tensor. */
function tensorWords({ program, state, rule, shards }: StepOptions, round: ScheduledRound) {
  const format = wordFormat(rule.optimizer, shards);
  const tensors = program.layout.entries.map((entry, index) => {
    const shared = tensorOf(state, entry.name);
    return { ...entry, format, shared, course: courseOf({ rule, shards }, round, index, shared.updates) };
  });
  return (words: Int32Array): TensorWords[] =>
    tensors.map((tensor) => ({ ...tensor, words: words.subarray(tensor.offset, tensor.offset + tensor.length) }));
}

/** Copies a tensor's value and slots, into the memory of an earlier copy if there is one. */
function copyTensor(from: TrainState, to: TrainState, name: string): void {
  const { shape, value, slots, updates } = tensorOf(from, name);
  const copy = to.get(name);
  if (!copy) {
    const copies = new Map([...slots].map(([slot, values]) => [slot, values.slice()]));
    to.set(name, { shape, value: value.slice(), slots: copies, updates });
    return;
  }
  copy.value.set(value);
  for (const [slot, values] of slots) copy.slots.get(slot)?.set(values);
}

/** The running statistics in the order of their layout. */
function runningValues(state: TrainState, { layout }: StepOptions['statistics']): Float32Array {
  const values = new Float32Array(layout.length);
  for (const { mean, variance, offset, channels } of layout.entries) {
    values.set(tensorOf(state, mean).value, offset);
    values.set(tensorOf(state, variance).value, offset + channels);
  }
  return values;
}

function tensorOf(state: TrainState, name = ''): TensorState {
  const tensor = state.get(name);
  invariant(tensor !== undefined, `${name} is trained but not in the state`);
  return tensor;
}
