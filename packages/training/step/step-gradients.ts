// Holds the gradients that this member has computed for the next step. A gradient depends only on the job, the step and
// the shard, so it stays valid across a membership change.

import type { Collective } from '../collective/collective.ts';
import { isSameVector } from '../collective/shared-buffers.ts';
import type { ComputedShard } from './training-step.ts';

export interface StepGradients<Shard extends ComputedShard = ComputedShard> {
  /** Sets the next step and this member's shards in it. Gradients already computed for them are retained. */
  begin(stage: number, step: number, shards: readonly number[]): void;
  /** The shard's contribution to the step, or null if it has not been computed yet. */
  found(shard: number): Shard | null;
  /** The vector that the next gradient is written to. */
  next(): Float32Array;
  add(contribution: Shard): Shard;
  /** Discards all gradients, because the state has changed or their buffers are being reused. */
  clear(): void;
}

export function createStepGradients<Shard extends ComputedShard>(
  collective: Pick<Collective, 'gradientAt'>,
): StepGradients<Shard> {
  let at = '';
  const contributions = new Map<number, Shard>();
  const discard = (shard: number): void => {
    contributions.get(shard)?.dispose?.();
    contributions.delete(shard);
  };
  return {
    begin(stage, step, shards) {
      const key = `${stage}/${step}`;
      const isValid = (shard: number): boolean => key === at && shards.includes(shard);
      for (const shard of [...contributions.keys()]) if (!isValid(shard)) discard(shard);
      at = key;
    },
    found: (shard) => contributions.get(shard) ?? null,
    next() {
      const vectorsInUse = [...contributions.values()].flatMap(({ gradient }) => gradient ?? []);
      for (let number = 0; ; number++) {
        const vector = collective.gradientAt(number);
        if (!vectorsInUse.some((gradient) => isSameVector(gradient, vector))) return vector;
      }
    },
    add(contribution) {
      contributions.set(contribution.shard, contribution);
      return contribution;
    },
    clear: () => [...contributions.keys()].forEach(discard),
  };
}
