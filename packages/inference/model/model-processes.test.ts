import assert from 'node:assert/strict';
import { it } from 'node:test';
import { mockMachine } from '@thaw/cli/processes/testing/mock-machine.ts';
import { usableCpuCores } from '@thaw/common/system/cpu-cores.ts';
import type { Graph } from '@thaw/graph/graph.ts';
import { modelProcesses, threadsOf } from './model-processes.ts';

for (const [processors, allowed, usable] of [
  [8, undefined, 8],
  [8, 2.5, 2],
  [8, 0.5, 1],
  [3, 6, 3],
] as const) {
  it(`the usable CPU core count is ${usable} of ${processors} if the cgroup allows ${allowed ?? 'all'}`, (context) => {
    mockMachine(context, { processors, allowed });
    assert.equal(usableCpuCores(), usable);
  });
}

/** A model of one dense layer, which has a multiplication for each weight. */
function aModel(inputs: number, units: number): { graph: Graph } {
  const weights = [{ name: 'dense/kernel', shape: [inputs, units], role: 'kernel' }] as const;
  const layer = { path: 'dense', kind: 'Dense', config: { units }, inputs: [], weights, outputShape: [units] };
  return { graph: { version: 1, layers: [layer], input: 'dense', output: 'dense' } };
}

// A process takes 1.5 GiB, and four times the 128 MiB of these weights.
for (const [processors, gibibytes, processes] of [
  [4, 6, 3],
  [4, 5.9, 2],
  [4, 1, 1],
  [4, 64, 4],
  [32, 64, 8],
] as const) {
  it(`the model process count is ${processes} on ${processors} CPU cores with ${gibibytes} GiB`, (context) => {
    mockMachine(context, { processors, memoryBytes: gibibytes * 2 ** 30 });
    assert.equal(modelProcesses(aModel(2 ** 15, 2 ** 10)), processes);
  });
}

it('for a large TensorFlow model, one inference process uses all CPU cores and the others use one each', (context) => {
  mockMachine(context, { processors: 6 });
  const [large, smaller] = [aModel(1e6, 1000), aModel(1e6, 999)];
  assert.equal(threadsOf(0, 'tensorflow', large), 6);
  assert.deepEqual(
    [threadsOf(0, 'tensorflow', smaller), threadsOf(1, 'tensorflow', large), threadsOf(0, 'wasm', large)],
    [1, 1, 1],
  );
});
