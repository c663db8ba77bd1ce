import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { WeightSpec } from '@thaw/common/layers/layer.ts';
import { tensorLayout } from '@thaw/common/model/weights/tensor-layout.ts';
import { philox } from '@thaw/common/random/stream.ts';
import type { Optimizer } from '@thaw/common/schedule/resolved-stage.ts';
import type { HandOver__Output } from '@thaw/proto/gen/thaw/v1/HandOver.ts';
import type { Collective } from '../../collective/collective.ts';
import { newBoardBuffer, progressBoard } from '../../comms/progress-board.ts';
import { copyPart, outlinedState, outlineOf } from '../state/state-parts.ts';
import { encodedLength, enterStage, stateDigest, type TrainState } from '../state/train-state.ts';
import { applyUpdate, type HeldPart, type UpdateRule } from '../state/update-rule.ts';
import {
  beginStateTransfer,
  groupOf,
  type StateTransfer,
  type StateTransferWork,
  wholeFrom,
} from './state-transfer.ts';

const specs: readonly WeightSpec[] = [
  { name: 'a/kernel', shape: [40, 50], role: 'kernel' },
  { name: 'b/bias', shape: [7], role: 'bias' },
  { name: 'c/kernel', shape: [3, 5], role: 'kernel' },
];
const layout = tensorLayout(specs);
const source = new Map(specs.map(({ name, shape }, i) => [name, { shape, data: drawn(i, shape) }]));
const adam: Optimizer = { kind: 'adam', beta1: 0.9, beta2: 0.999, epsilon: 1e-7 };
/** Penalties and a clip, which follow from all weights. */
const rule: UpdateRule = {
  optimizer: adam,
  rateFactors: specs.map(() => 1),
  roles: specs.map(({ role }) => role),
  ...{ l2: 0.01, l2sp: 0.1, pretrained: source, clipNorm: 0.5, emaDecay: 0.9 },
  stage: { index: 0, name: 'head' },
};

function drawn(seed: number, shape: readonly number[]): Float32Array {
  const { uniform } = philox(seed, 1);
  return Float32Array.from({ length: shape.reduce((product, size) => product * size, 1) }, () => uniform() - 0.5);
}

/** A member that trains this state. A state without tensors is one that it has yet to receive. */
class Member {
  state: TrainState = new Map();
  hasArrived = false;
  isDone = false;
  handOver: StateTransfer | null = null;

  outline = (): Uint8Array => outlineOf(this.state);
  takeOver = (outline: Uint8Array): void => {
    this.state = outlinedState(outline, this.state);
  };
  copyPart = (...[from, words, to]: Parameters<StateTransferWork['state']['copyPart']>) =>
    copyPart(this.state, from, words, to);
  isElementwiseIn = (): boolean => true;
  arrived = (): void => {
    this.hasArrived = true;
  };

  apply(step: number, part: HeldPart | null) {
    const sums = Int32Array.from(drawn(100 + step, [layout.length]), (value) => Math.round(value * 2 ** 20));
    const reduced = { step, sums, exponents: new Int32Array(specs.length).fill(20), weight: 1 };
    return applyUpdate(this.state, layout, { rule, reduced, learningRate: 0.01, part });
  }
}

/** A fake broadcast that copies the sender's data to every member in each round. */
function wayBetween(members: number): (self: number, sender: number) => Pick<Collective, 'broadcast'> {
  const rounds = new Map<number, { readonly words: Int32Array[]; readonly resolve: (() => void)[] }>();
  return (self, sender) => ({
    broadcast: (step, words) =>
      new Promise((resolve) => {
        const round = rounds.get(step) ?? { words: [], resolve: [] };
        rounds.set(step, round);
        round.words[self] = words;
        if (round.resolve.push(resolve) < members) return;
        for (const one of round.words) one.set(round.words[sender] as Int32Array);
        for (const one of round.resolve) one();
      }),
  });
}

interface Course {
  readonly partBytes: number;
  readonly wholeFrom: number;
  readonly lastStep: number;
  readonly stageFirstStep?: number;
  readonly partsEachStep?: number;
}

/** Trainer 1 transfers its state to 0 and 2 after ten steps, while 3 keeps training. */
async function handedOver({ partBytes, wholeFrom, lastStep, stageFirstStep = 1, partsEachStep = 1 }: Course) {
  const all = Array.from({ length: 4 }, () => new Member());
  const holding = [all[1], all[3]] as const;
  for (const member of holding) {
    enterStage(member?.state ?? new Map(), specs, { optimizer: adam, reset: false, source });
    for (let step = 1; step <= 10; step++) member?.apply(step, null);
  }
  const bytes = encodedLength((all[1] as Member).state);
  const handOver: HandOver__Output = {
    member: 1,
    receiving: [0, 2],
    bytes,
    partBytes,
    partsEachStep,
    wholeFrom,
    shardOwners: [],
  };
  const members = all.map((_, i) => ({ incarnation: `${i}`, name: `trainer-${i}` }));
  const way = wayBetween(3);
  const train = { handOver, stage: 0, firstStep: 11, stageFirstStep, lastStep };
  const link = { board: progressBoard(newBoardBuffer()), interruptible: <T>(work: Promise<T>) => work };
  await Promise.all(
    all.map(async (member, self) => {
      member.handOver = await beginStateTransfer({
        ...{ train, self, link, state: member },
        generation: { number: 2, members, shardOwners: [], firstStep: 11 },
        open: async (group) => way(group.self, group.sender),
        done() {
          member.isDone = true;
        },
      });
    }),
  );
  const partial = [all.map(isPartial)];
  for (let step = 11; step <= lastStep; step++) {
    await Promise.all(
      all.map(({ handOver }, i) => handOver?.afterStep(step, (part) => all[i]?.apply(step, part) ?? null)),
    );
    partial.push(all.map(isPartial));
  }
  return { all, partial, digests: new Set(all.map(({ state }) => stateDigest(state))) };
}

function isPartial({ handOver }: Member): boolean {
  return handOver?.isPartial() ?? true;
}

const some = [true, false, true, false];
const none = [false, false, false, false];

test('a state transferred in parts between steps is bitwise identical to the original', async () => {
  const { all, partial, digests } = await handedOver({ partBytes: 12_000, wholeFrom: 13, lastStep: 15 });
  assert.equal(digests.size, 1);
  assert.deepEqual(partial, [some, some, none, none, none, none]);
  assert.deepEqual(
    all.map(({ hasArrived, isDone, handOver }) => [hasArrived, isDone, handOver?.wholeFrom]),
    [true, false, true, false].map((took) => [took, took, 13]),
  );
});

for (const [what, course] of [
  ['a small state', { partBytes: 100_000, wholeFrom: 11, lastStep: 12 }],
  ['one of a stage that begins', { partBytes: 4000, wholeFrom: 20, lastStep: 12, stageFirstStep: 11 }],
] as const) {
  test(`${what} is transferred before the first step`, async () => {
    const { partial, digests } = await handedOver(course);
    assert.deepEqual([digests.size, partial], [1, [none, none, none]]);
  });
}

test('the remainder is transferred at the end of an epoch', async () => {
  const { partial, digests } = await handedOver({ partBytes: 4000, wholeFrom: 20, lastStep: 12 });
  assert.deepEqual([digests.size, partial], [1, [some, some, none]]);
});

test('several parts may follow a step', async () => {
  const course = { partBytes: 6000, wholeFrom: 20, lastStep: 15 };
  const [singly, inPairs] = [await handedOver(course), await handedOver({ ...course, partsEachStep: 2 })];
  const stepsOf = ({ partial }: typeof singly): number => partial.filter(([first]) => first).length;
  assert.deepEqual([singly.digests.size, stepsOf(singly), inPairs.digests.size, stepsOf(inPairs)], [1, 5, 1, 3]);
});

test('a state with tensors that its stage does not train is transferred before the first step', () => {
  const train = {
    handOver: { wholeFrom: 20 } as HandOver__Output,
    stage: 1,
    stageFirstStep: 1,
    firstStep: 11,
    lastStep: 30,
  };
  const whenElementwiseIn = (own: number) => wholeFrom(train, { isElementwiseIn: (stage) => stage === own });
  assert.deepEqual([1, 0].map(whenElementwiseIn), [20, 11]);
});

test('only the sender and the receivers take part, in generation order', () => {
  const members = ['a', 'b', 'c', 'd'].map((name) => ({ incarnation: name, name }));
  const generation = { number: 2, members, shardOwners: [], firstStep: 11 };
  assert.deepEqual(groupOf(generation, 3, { member: 2, receiving: [3, 0] } as HandOver__Output), {
    generation: { ...generation, members: members.toSpliced(1, 1) },
    self: 2,
    sender: 1,
  });
});
