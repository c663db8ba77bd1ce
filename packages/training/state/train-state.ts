// The training state: the value, optimizer slots and update count of every tensor that any stage has trained or
// measured. A tensor stays in the state if a later stage freezes it again. The encoding is versioned safetensors.

import { createHash } from 'node:crypto';
import { viewBytes } from '@thaw/common/data/view-bytes.ts';
import { invariant, ThawError } from '@thaw/common/errors/thaw-error.ts';
import { freeBytes } from '@thaw/common/system/free-bytes.ts';
import {
  floatsOf,
  type NamedTensor,
  readSafetensors,
  safetensorsLength,
  writeSafetensors,
} from '@thaw/common/tensors/safetensors.ts';
import { averagePrefix, slotPrefix } from '@thaw/common/tensors/state-names.ts';
import type { Tensor, Weights } from '@thaw/common/tensors/tensor.ts';
import { compareNames } from '@thaw/common/text/compare-names.ts';
import type { WeightSpec } from '@thaw/graph/layers/layer.ts';
import { standardizationWeights } from '@thaw/graph/standardization.ts';
import type { Optimizer } from '@thaw/schedule/resolved-stage.ts';
import { slotNames } from './optimizers.ts';

export interface WeightAverage {
  /** The stage that the average belongs to. */
  readonly stage: number;
  /** Shaped like the value; changed in place. */
  readonly values: Float32Array;
}

const stateVersion = 1;

export interface TensorState {
  readonly shape: readonly number[];
  /** The tensor's values, changed in place by applyUpdate. */
  readonly value: Float32Array;
  /** Optimizer slots by name, shaped like the value; changed in place. */
  readonly slots: Map<string, Float32Array>;
  /** Updates applied to this tensor since its slots were reset; for running statistics, the total number of updates. */
  updates: number;
  /** Moving average of the values; absent until the tensor is updated in a stage that averages. */
  average?: WeightAverage;
}

export type TrainState = Map<string, TensorState>;

/** A state as it was at one step. encode() consumes it; dispose() frees it, with any result of encode(). */
export interface StateSnapshot {
  /** Size of encode()'s result. */
  readonly bytes: number;
  /** The result of encodeState(). Values on a device are downloaded in the background. */
  encode(): Promise<Uint8Array<ArrayBuffer>>;
  dispose(): void;
}

/** Stands in for the values of tensors that are up to date only on a device. */
export interface DeviceChecksum {
  readonly tensors: ReadonlySet<TensorState>;
  readonly checksum: string;
}

/**
 * Adds the tensors that a stage trains. Those in the state keep their value and, unless `reset`, their slots and count
 * where the optimizer has the same slots; others start from their initial weights in `source`.
 */
export function enterStage(
  state: TrainState,
  specs: readonly WeightSpec[],
  options: { readonly optimizer: Optimizer; readonly reset: boolean; readonly source: Weights },
): void {
  for (const { name, shape } of specs) {
    const existing = state.get(name);
    const source = options.source.get(name);
    invariant(existing !== undefined || source !== undefined, `${name} has no value at the source`);
    const value = existing?.value ?? Float32Array.from(source?.data ?? []);
    const requiredSlots = slotNames(options.optimizer);
    const keep = existing !== undefined && !options.reset && requiredSlots.every((slot) => existing.slots.has(slot));
    const slots = requiredSlots.map(
      (slot) => [slot, (keep && existing.slots.get(slot)) || new Float32Array(value.length)] as const,
    );
    const average = existing?.average && { average: existing.average };
    state.set(name, { shape, value, slots: new Map(slots), updates: keep ? existing.updates : 0, ...average });
  }
}

/**
 * Whether the state holds just what the stage trains, so that entering the stage without a reset would change nothing.
 */
export function isEntered(
  state: TrainState,
  specs: readonly Pick<WeightSpec, 'name'>[],
  { stage, optimizer }: { readonly optimizer: Optimizer; readonly stage: number },
): boolean {
  const requiredSlots = slotNames(optimizer);
  const isOfStage = ({ slots, average }: TensorState): boolean =>
    slots.size === requiredSlots.length &&
    requiredSlots.every((slot) => slots.has(slot)) &&
    (average?.stage ?? stage) === stage;
  return (
    state.size === specs.length + standardizationWeights.filter((name) => state.has(name)).length &&
    specs.every(({ name }) => {
      const existing = state.get(name);
      return existing !== undefined && isOfStage(existing);
    })
  );
}

/** Adds running statistics, which have no optimizer slots. Those already in the state keep their value. */
export function holdStatistics(state: TrainState, names: readonly string[], source: Weights): void {
  for (const name of names) {
    const tensor = source.get(name);
    invariant(tensor !== undefined, `${name} has no value at the source`);
    if (state.has(name)) continue;
    state.set(name, { shape: tensor.shape, value: Float32Array.from(tensor.data), slots: new Map(), updates: 0 });
  }
}

/**
 * A digest for comparing trainers' states: 64 hex digits over names, shapes, counts, values and slots, in byte order of
 * the names. BLAKE2b is twice as fast as sha256 on CPUs without SHA instructions.
 */
export function stateDigest(state: TrainState, onDevice?: DeviceChecksum): string {
  const hash = createHash('blake2b512').update(onDevice?.checksum ?? '');
  for (const name of [...state.keys()].sort(compareNames)) {
    const tensor = state.get(name) as TensorState;
    const { shape, value, slots, updates, average } = tensor;
    hash.update(`${name} [${shape}] ${updates}\n`);
    if (onDevice?.tensors.has(tensor)) continue;
    hash.update(viewBytes(value));
    for (const slot of [...slots.keys()].sort(compareNames)) {
      hash.update(`${slot}\n`).update(viewBytes(slots.get(slot) as Float32Array));
    }
    if (average) hash.update(`average ${average.stage}\n`).update(viewBytes(average.values));
  }
  return hash.digest('hex').slice(0, 64);
}

/**
 * Encodes a state as safetensors: tensors under their names, slots as `slot/SLOT/NAME`, averages as `average/NAME`.
 * Equal states give equal bytes, however they came about. The vectors in `blank` are left for the caller to fill.
 */
export function encodeState(state: TrainState, blank?: ReadonlySet<Float32Array>): Uint8Array<ArrayBuffer> {
  return writeSafetensors(...contentsOf(state), blank);
}

/** Copies a state whose values are all in host memory. */
export function snapshotOf(state: TrainState): StateSnapshot {
  const encoded = encodeState(state);
  return { bytes: encoded.length, encode: async () => encoded, dispose: () => freeBytes(encoded) };
}

/** Size of encodeState()'s result in bytes. */
export function encodedLength(state: TrainState): number {
  return safetensorsLength(...contentsOf(state));
}

function contentsOf(state: TrainState): [ReadonlyMap<string, NamedTensor>, Readonly<Record<string, string>>] {
  const tensors = new Map<string, NamedTensor>();
  const updates: Record<string, number> = {};
  const averaged: Record<string, number> = {};
  for (const name of [...state.keys()].sort(compareNames)) {
    const tensor = state.get(name) as TensorState;
    tensors.set(name, { shape: tensor.shape, data: tensor.value });
    for (const [slot, data] of tensor.slots) tensors.set(`${slotPrefix}${slot}/${name}`, { shape: tensor.shape, data });
    updates[name] = tensor.updates;
    if (!tensor.average) continue;
    tensors.set(averagePrefix + name, { shape: tensor.shape, data: tensor.average.values });
    averaged[name] = tensor.average.stage;
  }
  const metadata = {
    kind: 'thaw-state',
    version: String(stateVersion),
    updates: JSON.stringify(updates),
    ...(Object.keys(averaged).length > 0 && { averaged: JSON.stringify(averaged) }),
  };
  return [tensors, metadata];
}

/**
 * Reads an encoded state without copying it, so that training changes the bytes. Throws VersionUnknown or ModelInvalid.
 */
export function decodeState(bytes: Uint8Array, what: string): TrainState {
  const { metadata, tensors: found } = readSafetensors(bytes, what, { isOwned: true });
  if (metadata.kind !== 'thaw-state' || metadata.version !== String(stateVersion)) {
    throw new ThawError(
      'VersionUnknown',
      `${what}: found ${metadata.kind ?? 'no kind'} version ${metadata.version ?? 'none'}; this Thaw reads thaw-state version ${stateVersion}`,
    );
  }
  const updates = JSON.parse(metadata.updates ?? '{}') as Record<string, number>;
  const averaged = JSON.parse(metadata.averaged ?? '{}') as Record<string, number>;
  const state: TrainState = new Map();
  const tensors = floatsOf(found, what);
  for (const [name, { shape, data }] of tensors) {
    if (!name.startsWith(slotPrefix) && !name.startsWith(averagePrefix))
      state.set(name, { shape, value: data, slots: new Map(), updates: updates[name] ?? 0 });
  }
  for (const [name, { data }] of tensors) {
    const [, slot = '', tensor = ''] = /^slot\/([^/]+)\/(.+)$/.exec(name) ?? [];
    if (name.startsWith(slotPrefix)) state.get(tensor)?.slots.set(slot, data);
    const trained = name.startsWith(averagePrefix) ? name.slice(averagePrefix.length) : '';
    const existing = state.get(trained);
    if (existing) existing.average = { stage: averaged[trained] ?? 0, values: data };
  }
  return state;
}

/** The values of the named tensors that the state holds, without a copy. */
export function valuesOf(state: TrainState, names: Iterable<string> = state.keys()): Weights {
  const values = new Map<string, Tensor>();
  for (const name of names) {
    const tensor = state.get(name);
    if (tensor) values.set(name, { shape: tensor.shape, data: tensor.value });
  }
  return values;
}
