// Computes a compiled model's bfloat16 weights, with their merged adapters, once per update instead of once per
// micro-batch. They are the inputs of the function that does the rest.

import { type Device, type DeviceFunction, type DeviceTensor, disposeAll } from '../device/device.ts';
import { type Instruction, type Value, viewed } from './tape.ts';

/** Returns the values that compiled scopes round to bfloat16, that depend only on `weights`, and that other values read. */
export function roundedWeightsOf(instructions: readonly Instruction[], weights: readonly Value[]): Value[] {
  const fixed = new Set(weights);
  const rounded = new Set<Value>();
  for (const { type, inputs, outputs, scope } of instructions) {
    const operands = inputs.flat();
    const isFixed = type === 'Const' || (operands.length > 0 && operands.every((value) => fixed.has(value)));
    if (isFixed) for (const value of outputs) fixed.add(value);
    else if (scope !== null) for (const value of operands) if (fixed.has(value)) rounded.add(viewed(value));
  }
  return [...rounded].filter(({ dtype, producer }) => dtype === 'bfloat16' && producer.type === 'Cast');
}

interface Held {
  readonly owner: DeviceFunction;
  readonly weights: readonly DeviceTensor[];
  readonly rounded: readonly DeviceTensor[];
}

/** A device holds the rounded weights of one function, because each copy takes half as much memory as the model. */
const heldBy = new WeakMap<Device, Held>();

/** `rounding` takes the inputs at `weightIndices`. `rest` takes all inputs, followed by the outputs of `rounding`. */
export function withRoundedWeights(
  device: Device,
  { rounding, rest }: Record<'rounding' | 'rest', DeviceFunction>,
  weightIndices: readonly number[],
): DeviceFunction {
  const release = (): void => {
    disposeAll(heldBy.get(device)?.rounded ?? []);
    heldBy.delete(device);
  };
  const roundedFor = (weights: readonly DeviceTensor[]): readonly DeviceTensor[] => {
    const held = heldBy.get(device);
    // Device tensors are immutable, so an update replaces them.
    if (held?.owner === rounding && weights.every((weight, i) => weight === held.weights[i])) return held.rounded;
    release();
    const rounded = rounding.run(weights);
    heldBy.set(device, { owner: rounding, weights, rounded });
    return rounded;
  };
  return {
    run: (inputs) => rest.run([...inputs, ...roundedFor(weightIndices.map((i) => inputs[i] as DeviceTensor))]),
    dispose() {
      if (heldBy.get(device)?.owner === rounding) release();
      disposeAll([rounding, rest]);
    },
  };
}
