// Computes the quantities of the compilation check for one stage's program.

import { keyedStream } from '@thaw/common/random/stream.ts';
import type { EngineModel, MicroBatch, StageProgram } from '@thaw/engine/engine.ts';
import { forwardQuantity, type Quantity, repetitions, requireRepeated, sampled } from './quantities.ts';

/** About the size of trained adapters. */
const noiseMax = 0.005;

/** Replaces trainable matrices of zeros, such as LoRA's B, with noise. They would make the gradients before them zero. */
export function fillZeroMatrices(model: EngineModel, trainable: readonly string[]): void {
  for (const name of trainable) {
    const { shape = [], data } = model.readWeights([name]).get(name) ?? {};
    if (shape.length < 2 || !data?.every((value) => value === 0)) continue;
    const random = keyedStream(0, 'probe', name);
    model.writeWeights(new Map([[name, { shape, data: data.map(() => noiseMax * (2 * random.uniform() - 1)) }]]));
  }
}

/** Computes a result, on a compiled model several times. Throws EngineUnavailable if the runs differ. */
export function repeated({ isCompiled }: EngineModel, name: string, compute: () => Float32Array): Float32Array {
  const first = compute();
  for (let run = 1; isCompiled && run < repetitions; run++) requireRepeated(name, first, compute());
  return first;
}

/** Returns the loss and the gradient of a micro-batch. */
export function tryStep(model: EngineModel, program: StageProgram, batch: MicroBatch): Quantity[] {
  const { length, entries } = program.layout;
  const values = repeated(model, 'gradient', () => {
    const both = new Float32Array(length + 1);
    both[length] = program.gradients(batch, both.subarray(0, length)).loss;
    return both;
  });
  const parts = entries.map(
    ({ name, offset, length }) => [name, sampled(values.subarray(offset, offset + length))] as const,
  );
  return [
    forwardQuantity('loss', values.subarray(length)),
    { name: 'gradient', kind: 'gradient', parts: new Map(parts) },
  ];
}
