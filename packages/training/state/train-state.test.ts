import assert from 'node:assert/strict';
import { test } from 'node:test';
import { floatsOf, readSafetensors, writeSafetensors } from '@thaw/common/tensors/safetensors.ts';
import type { Weights } from '@thaw/common/tensors/tensor.ts';
import type { WeightSpec } from '@thaw/graph/layers/layer.ts';
import type { Optimizer } from '@thaw/schedule/resolved-stage.ts';
import { fc } from '../../../test/support/fast-check.ts';
import {
  decodeState,
  encodeState,
  enterStage,
  holdStatistics,
  isEntered,
  stateDigest,
  type TensorState,
  type TrainState,
} from './train-state.ts';

const kernel: WeightSpec = { name: 'head/a/kernel', shape: [2], role: 'kernel' };
const bias: WeightSpec = { name: 'head/a/bias', shape: [1], role: 'bias' };
const source: Weights = new Map([
  [kernel.name, { shape: [2], data: Float32Array.of(1, 2) }],
  [bias.name, { shape: [1], data: Float32Array.of(3) }],
]);

const adam: Optimizer = { kind: 'adam', beta1: 0.9, beta2: 0.999, epsilon: 1e-7 };
const adamw: Optimizer = { ...adam, kind: 'adamw', weightDecay: 0.01 };
const momentum: Optimizer = { kind: 'momentum', momentum: 0.9, nesterov: false };
const rmsprop: Optimizer = { kind: 'rmsprop', rho: 0.9, epsilon: 1e-7, momentum: 0.5 };
const sgd: Optimizer = { kind: 'sgd' };

/** The kernel after some updates with an optimizer: 7, with slots of 9. */
function trainedKernel(optimizer: Optimizer): TrainState {
  const state: TrainState = new Map();
  enterStage(state, [kernel], { optimizer, reset: true, source });
  const tensor = state.get(kernel.name) as TensorState;
  tensor.value.fill(7);
  for (const slot of tensor.slots.values()) slot.fill(9);
  tensor.updates = 5;
  return state;
}

test('a newly trainable tensor starts with a copy of the pretrained values and zeroed optimizer state', () => {
  const state: TrainState = new Map();
  enterStage(state, [kernel, bias], { optimizer: adam, reset: false, source });
  const tensor = state.get(kernel.name) as TensorState;
  assert.deepEqual([...tensor.value], [1, 2]);
  assert.deepEqual([...tensor.slots].map(([name, slot]) => [name, ...slot]), [['m', 0, 0], ['v', 0, 0]]); // biome-ignore format: one slot a row
  assert.equal(tensor.updates, 0);
  tensor.value[0] = 5;
  assert.equal(source.get(kernel.name)?.data[0], 1);
});

const entries: readonly { first: Optimizer; next: Optimizer; reset: boolean; slots: string[]; updates: number }[] = [
  { first: adam, next: adam, reset: false, slots: ['m 9', 'v 9'], updates: 5 },
  { first: adam, next: adamw, reset: false, slots: ['m 9', 'v 9'], updates: 5 },
  { first: adam, next: adam, reset: true, slots: ['m 0', 'v 0'], updates: 0 },
  { first: adam, next: momentum, reset: false, slots: ['velocity 0'], updates: 0 },
  { first: adam, next: sgd, reset: false, slots: [], updates: 5 },
  { first: { ...rmsprop, momentum: 0 }, next: rmsprop, reset: false, slots: ['meanSquare 0', 'step 0'], updates: 0 },
  { first: sgd, next: adam, reset: false, slots: ['m 0', 'v 0'], updates: 0 },
];

for (const { first, next, reset, slots, updates } of entries) {
  test(`a switch from ${first.kind} to ${next.kind} (state ${reset ? 'reset' : 'kept'}) leaves the optimizer with buffers [${slots}] at step ${updates}`, () => {
    const state = trainedKernel(first);
    enterStage(state, [kernel, bias], { optimizer: next, reset, source });
    const tensor = state.get(kernel.name) as TensorState;
    assert.deepEqual([...tensor.value], [7, 7]);
    assert.deepEqual(
      [...tensor.slots].map(([name, slot]) => `${name} ${slot[0]}`),
      slots,
    );
    assert.equal(tensor.updates, updates);
    assert.equal(state.get(bias.name)?.updates, 0);
  });
}

test("freezing a tensor in a later stage preserves the tensor's trained values", () => {
  const state = trainedKernel(adam);
  enterStage(state, [bias], { optimizer: adam, reset: true, source });
  assert.deepEqual([...(state.get(kernel.name) as TensorState).value], [7, 7]);
});

const anyTensor = fc.array(fc.float({ noNaN: true }), { minLength: 1, maxLength: 5 }).chain((values) =>
  fc.record({
    value: fc.constant(Float32Array.from(values)),
    slot: fc.constantFrom('m', 'velocity'),
    updates: fc.nat(1000),
  }),
);
const anyState = fc.dictionary(fc.stringMatching(/^(head|backbone)\/[a-z/]{1,8}$/), anyTensor).map(
  (tensors): TrainState =>
    new Map(
      Object.entries(tensors).map(([name, { value, slot, updates }]) => {
        const slots = new Map([[slot, value.map((number) => number / 2)]]);
        return [name, { shape: [value.length], value, slots, updates }];
      }),
    ),
);

test('a training state is bitwise identical after encoding and decoding', () => {
  fc.assert(
    fc.property(anyState, (state) => {
      const bytes = encodeState(state);
      const read = decodeState(bytes, 'a state');
      assert.deepEqual(new Map([...read].sort()), new Map([...state].sort()));
      assert.equal(stateDigest(read), stateDigest(state));
    }),
  );
});

test('the state digest depends on values, optimizer slots, update counts and tensor names', () => {
  const change = (alter: (tensor: TensorState) => void): string => {
    const state = trainedKernel(adam);
    alter(state.get(kernel.name) as TensorState);
    return stateDigest(state);
  };
  const renamed = new Map([['head/b/kernel', trainedKernel(adam).get(kernel.name) as TensorState]]);
  const digests = [
    change(() => {}),
    change(({ value }) => value.set([-0], 0)),
    change(({ slots }) => slots.get('v')?.set([1], 1)),
    change((tensor) => {
      tensor.updates += 1;
    }),
    stateDigest(renamed),
  ];
  assert.equal(new Set(digests).size, digests.length);
  assert.equal(digests[0], stateDigest(trainedKernel(adam)));
});

test('loading a training state fails, naming the file, if its version or file kind is wrong', () => {
  for (const metadata of [{ kind: 'thaw-state', version: '2' }, { kind: 'weights', version: '1' }, {}]) {
    const bytes = writeSafetensors(new Map(), metadata as Record<string, string>);
    assert.throws(() => decodeState(bytes, 'out/best'), {
      name: 'ThawError(VersionUnknown)',
      message: /^out\/best: found (thaw-state version 2|weights version 1|no kind version none); this Thaw reads/,
    });
  }
});

test('a training state is incompatible with a stage whose trainable tensors, optimizer or EMA differ', () => {
  const state = trainedKernel(adam);
  const isEnteredWith = (specs: WeightSpec[], optimizer: Optimizer, stage = 1) => isEntered(state, specs, { optimizer, stage }); // biome-ignore format: one line
  assert.deepEqual(
    [adam, adamw, momentum, rmsprop, sgd].map((optimizer) => isEnteredWith([kernel], optimizer)),
    [true, true, false, false, false],
  );
  assert.deepEqual(
    [[], [bias], [kernel, bias]].map((specs) => isEnteredWith(specs, adam)),
    [false, false, false],
  );
  (state.get(kernel.name) as TensorState).average = { stage: 1, values: new Float32Array(2) };
  assert.deepEqual(
    [1, 2].map((stage) => isEnteredWith([kernel], adam, stage)),
    [true, false],
  );
  enterStage(state, [bias], { optimizer: sgd, reset: false, source });
  assert.equal(isEnteredWith([kernel, bias], adam), false, 'one tensor has the slots of another optimizer');
});

test('EMA weights survive saving and loading, and affect the hash of the training state', () => {
  const averaged = (stage: number, ...values: number[]): TrainState => {
    const state = trainedKernel(adam);
    (state.get(kernel.name) as TensorState).average = { stage, values: Float32Array.from(values) };
    return state;
  };
  assert.deepEqual(decodeState(encodeState(averaged(2, 3, 4)), 'a state'), averaged(2, 3, 4));
  const states = [trainedKernel(adam), averaged(2, 3, 4), averaged(1, 3, 4), averaged(2, 3, 5)];
  assert.equal(new Set(states.map((state) => stateDigest(state))).size, states.length);
});

test('a training state serializes to the same bytes in whatever order its tensors were added', () => {
  const state = trainedKernel(adam);
  enterStage(state, [bias], { optimizer: adam, reset: false, source });
  const reversed: TrainState = new Map(
    [...state].reverse().map(([name, tensor]) => [name, { ...tensor, slots: new Map([...tensor.slots].reverse()) }]),
  );
  assert.deepEqual([stateDigest(reversed), encodeState(reversed)], [stateDigest(state), encodeState(state)]);
});

test('a tensor that is already in the training state is not reset to its pretrained values', () => {
  const state = trainedKernel(sgd);
  holdStatistics(state, [kernel.name, bias.name], source);
  assert.deepEqual(Array.from(state.values(), ({ value, updates }) => [...value, updates]), [[7, 7, 5], [3, 0]]); // biome-ignore format: one tensor a row
});

test('the checkpoint format has the same tensor names and metadata as in earlier releases', () => {
  const state = trainedKernel(momentum);
  (state.get(kernel.name) as TensorState).average = { stage: 2, values: Float32Array.of(3, 4) };
  const { metadata, tensors } = readSafetensors(encodeState(state), 'a state');
  assert.deepEqual(
    { ...metadata },
    { kind: 'thaw-state', version: '1', updates: '{"head/a/kernel":5}', averaged: '{"head/a/kernel":2}' },
  );
  assert.deepEqual(Object.fromEntries([...floatsOf(tensors, 'a state')].map(([name, { data }]) => [name, [...data]])), {
    'head/a/kernel': [7, 7],
    'slot/velocity/head/a/kernel': [9, 9],
    'average/head/a/kernel': [3, 4],
  });
});
