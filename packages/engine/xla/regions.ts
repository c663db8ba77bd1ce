// Divides a tape into the regions that XLA compiles, and the instructions between them. Pure.
//
// A region reads another region's value only if that value is in memory anyway, and otherwise computes it again from
// such values. So a block's forward pass saves little more than its input and the 16-bit tensors around its matmuls.

import { elementsOf } from '@thaw/common/tensors/tensor.ts';
import { classOf } from './op-classes.ts';
import { type Instruction, type Value, viewed } from './tape.ts';

export interface Region {
  /** In the order of the tape. */
  readonly instructions: readonly Instruction[];
  readonly outputs: readonly Value[];
}

/**
 * Returns the region that computes each value for its readers elsewhere. All other values are `given`, or are computed op
 * by op.
 */
export function regionsOf(
  instructions: readonly Instruction[],
  results: readonly Value[],
  given: ReadonlySet<Value>,
): Map<Value, Region> {
  const homes = homesOf(instructions);
  const stored = storedValues(instructions, homes);
  /** The instructions of each region, and under `undefined` those that run op by op. */
  const members = new Map<string | undefined, Set<Instruction>>();
  const exported = new Set<Value>();
  const reads = results.map((value): [Value, reader: string | undefined] => [value, undefined]);
  for (const [value, reader] of reads) {
    if (given.has(value)) continue;
    const { producer } = value;
    const home = homes.get(producer);
    const isRepeated = reader !== undefined && home !== undefined && !stored.has(value);
    const owner = isRepeated || isFree(producer) ? reader : home;
    if (owner !== reader) exported.add(value);
    const owned = members.get(owner) ?? new Set();
    if (owned.has(producer)) continue;
    members.set(owner, owned.add(producer));
    for (const input of producer.inputs.flat()) reads.push([input, owner]);
  }
  members.delete(undefined);
  return new Map(
    [...members].flatMap(([name, owned]) => {
      const sorted = [...owned].sort((a, b) => a.index - b.index);
      const own = sorted.filter((instruction) => homes.get(instruction) === name);
      const outputs = own.flatMap((instruction) => instruction.outputs).filter((value) => exported.has(value));
      const region = { instructions: sorted, outputs };
      return outputs.map((value) => [value, region] as const);
    }),
  );
}

/**
 * Every reader has its own copy of a view, a scalar or a list of dimensions. Other constants, such as biases, are
 * arguments, so that blocks with different weights have the same program.
 */
function isFree({ type, scope, outputs: [value] }: Instruction): boolean {
  if (type === 'Reshape') return scope !== null;
  return type === 'Const' && value !== undefined && (value.dtype === 'int32' || elementsOf(value.shape) === 1);
}

/** Names each compiled instruction's region. An operation that XLA does not compile splits its scope in two. */
function homesOf(instructions: readonly Instruction[]): Map<Instruction, string> {
  const homes = new Map<Instruction, string>();
  /** Compiled instructions have odd phases, and the others even ones. A phase reads only from itself and earlier ones. */
  const phases = new Map<Instruction, number>();
  const latestPhases = new Map<number, number>();
  for (const instruction of instructions) {
    const { type, scope, inputs } = instruction;
    if (scope === null) continue;
    const producers = inputs.flat().map(({ producer }) => producer);
    const earliest = Math.max(0, ...producers.map((one) => (one.scope === scope ? (phases.get(one) ?? 0) : 0)));
    if (classOf(type) === undefined) {
      phases.set(instruction, earliest + (earliest % 2));
      continue;
    }
    const phase = Math.max(earliest + 1 - (earliest % 2), latestPhases.get(scope) ?? 1);
    phases.set(instruction, phase);
    latestPhases.set(scope, phase);
    homes.set(instruction, `${scope}.${phase}`);
  }
  return homes;
}

/** The values that XLA writes to memory in any case. */
function storedValues(instructions: readonly Instruction[], homes: ReadonlyMap<Instruction, string>): Set<Value> {
  const stored = new Set<Value>();
  for (const instruction of instructions) {
    const kind = classOf(instruction.type);
    if (kind !== 'fusable') for (const value of instruction.outputs) stored.add(value);
    if (kind !== 'library') continue;
    for (const value of instruction.inputs.flat().map(viewed))
      if (homes.get(value.producer) === homes.get(instruction) && !isFedRounded(value)) stored.add(value);
  }
  return stored;
}

/** Converting a weight that is stored in bfloat16 is free, but returning it from a region would copy it. */
function isFedRounded({ producer: { type, inputs } }: Value): boolean {
  return type === 'Cast' && (inputs[0] as Value).half === 'BF16';
}
