// A simulated trainer's state: the production state, optimizer and serialization, for a tiny model. Gradients depend on
// the weights, so a skipped, repeated or wrongly sharded step changes all later states.

import { createHash } from 'node:crypto';
import type { Optimizer } from '@thaw/common/schedule/resolved-stage.ts';
import { copyPart, outlinedState, outlineOf } from '@thaw/trainer/train/state/state-parts.ts';
import {
  decodeState,
  encodeState,
  enterStage,
  isEntered,
  type StatePosition as PartPlace,
  stateDigest,
  type TrainState,
} from '@thaw/trainer/train/state/train-state.ts';
import {
  type Applied,
  applyUpdate,
  type HeldPart,
  type ReducedGradient,
  type UpdateRule,
} from '@thaw/trainer/train/state/update-rule.ts';
import type { TransferredState } from '@thaw/trainer/train/step/state-transfer.ts';
import { computeGradient, type ShardStep, type StageTensors, source, stageTensors, wholeModel } from './small-model.ts';

export const learningRate = 0.01;

export class ModelState implements TransferredState {
  /** The optimizer of each stage. */
  readonly #optimizers: readonly Optimizer[];
  #held: TrainState = new Map();
  #stage: number | null = null;

  constructor(optimizers: readonly Optimizer[]) {
    this.#optimizers = optimizers;
  }

  /** Enters a stage as the real state does: nothing changes in one that is open already. */
  enter(stage: number, reset: boolean): StageTensors {
    const tensors = stageTensors(stage);
    if (this.#stage === stage && !reset) return tensors;
    enterStage(this.#held, tensors.specs, { optimizer: this.#optimizerOf(stage), reset, source });
    this.#stage = stage;
    return tensors;
  }

  gradient(
    { layout }: Pick<StageTensors, 'layout'>,
    place: ShardStep,
    target: Float32Array,
  ): ReturnType<typeof computeGradient> {
    return computeGradient(layout, (tensor) => this.#valuesOf(tensor), place, target);
  }

  apply(stage: number, reduced: ReducedGradient, part: HeldPart | null): Applied {
    const { layout, specs } = stageTensors(stage);
    const rule: UpdateRule = {
      optimizer: this.#optimizerOf(stage),
      rateFactors: specs.map(() => 1),
      roles: layout.entries.map(({ name }) => specs.find((spec) => spec.name === name)?.role ?? 'kernel'),
      ...{ l2: 0.001, l2sp: 0.01, pretrained: source, clipNorm: 1, emaDecay: null },
      stage: { index: stage, name: `stage-${stage}` },
    };
    return applyUpdate(this.#held, layout, { rule, reduced, learningRate, part });
  }

  outline(): Uint8Array {
    return outlineOf(this.#held);
  }

  takeOver(outline: Uint8Array): void {
    this.#held = outlinedState(outline, this.#held);
    this.#stage = null;
  }

  copyPart(from: PartPlace, words: Int32Array, to: 'words' | 'state'): PartPlace | null {
    return copyPart(this.#held, from, words, to);
  }

  isElementwiseIn(stage: number): boolean {
    return isEntered(this.#held, stageTensors(stage).specs, { optimizer: this.#optimizerOf(stage), stage });
  }

  arrived(): void {
    // There is no engine copy to update.
  }

  restore(bytes: Uint8Array, what: string): void {
    this.#held = decodeState(bytes.slice(), what);
    this.#stage = null;
  }

  restoreSource(): void {
    if (this.#held.size === 0) return;
    this.#held = new Map();
    this.#stage = null;
  }

  encode(): Uint8Array {
    return encodeState(this.#held);
  }

  digest(): string {
    return stateDigest(this.#held);
  }

  /** Returns a number below `bound` that is a function of the weights and the arguments. */
  figure(bound: number, ...what: readonly (string | number)[]): number {
    const hash = createHash('sha256').update(what.join('/'));
    for (const { name } of wholeModel.specs) {
      const { buffer, byteOffset, byteLength } = this.#valuesOf(name);
      hash.update(new Uint8Array(buffer, byteOffset, byteLength));
    }
    return hash.digest().readUInt32LE(0) % bound;
  }

  #valuesOf(tensor: string): Float32Array {
    return this.#held.get(tensor)?.value ?? source.get(tensor)?.data ?? new Float32Array(0);
  }

  #optimizerOf(stage: number): Optimizer {
    return this.#optimizers[stage % this.#optimizers.length] as Optimizer;
  }
}

export function digestOfStored(bytes: Uint8Array): string {
  return stateDigest(decodeState(bytes, 'a stored state'));
}
