import assert from 'node:assert/strict';
import { it } from 'node:test';
import { checkWorkload } from './check-workload.ts';
import type { Run, RunSettings } from './run-job.ts';

function aRun({ kernel = 10, bias = 0.01, noise = 1e-10, loss = 0.7, weightsDigest = 'a' } = {}): Run {
  const tensors = Object.entries({ kernel, bias, noise });
  const updates = new Map(tensors.map(([name, value]) => [name, Float32Array.of(value)]));
  return { engineClass: {} as never, weightsDigest, losses: [loss], updates, stepSeconds: 1, logs: {} };
}

const [float32, tf32] = ['float32 vs CPU', 'default (TF32) vs CPU'];
const [repeated, two] = ['repeated run', 'two trainers, two GPUs'];
const crashed = { error: 'crashed', logs: {} };
let runs = 0;

const cases: readonly (readonly [fault: string, onGpu: (settings: RunSettings) => Run, failing: string[]])[] = [
  ['different rounding noise in a zero gradient', () => aRun({ noise: -1e-7 }), []],
  ['TF32 that cannot be turned off', () => aRun({ kernel: 10.01 }), [float32]],
  ['a wrong gradient of a small tensor', () => aRun({ bias: 0.011 }), [float32, tf32]],
  ['a wrong loss', () => aRun({ loss: 0.6 }), [float32, tf32]],
  ['a NaN', () => aRun({ bias: Number.NaN }), [float32, tf32]],
  ['weights that are never updated', () => aRun({ kernel: 0 }), [float32, tf32, repeated, two]],
  ['nondeterministic results', () => aRun({ weightsDigest: String(runs++) }), [repeated, two]],
  ['results that depend on the number of trainers', ({ trainers }) => aRun({ weightsDigest: String(trainers) }), [two]],
  ['a crash in its first run', ({ products }) => (products ? crashed : aRun()), [float32]],
];

for (const [fault, onGpu, failing] of cases) {
  it(`the GPU self-test reports ${failing.length} failed check(s) for a GPU with ${fault}`, async () => {
    const run = async (settings: RunSettings) => (settings.gpuIds.length > 0 ? onGpu(settings) : aRun());
    const checks = [];
    for await (const check of checkWorkload(['0', '1'], run)) checks.push(check);
    assert.deepEqual([checks.length, checks.filter(({ ok }) => !ok).map(({ name }) => name)], [5, failing]);
  });
}
