import assert from 'node:assert/strict';
import { it } from 'node:test';
import { goldenFile } from '../../../test/support/golden.ts';
import { trainerObstacle } from './scheduling-obstacle.ts';

const golden = goldenFile(import.meta.url);
const [gpu, disk] = ['nvidia.com/gpu', 'ephemeral-storage'];
const requests = { cpu: '2', memory: '9Gi', [disk]: '10Gi', [gpu]: '1' };
const lacks = (...names: string[]): string[] => names.map((name) => `Insufficient ${name}`);

/** The scheduler's message for nodes with these reasons. */
function messageOf(nodes: readonly (readonly string[])[]): string {
  const reasons = nodes.flat();
  const counts = [...new Set(reasons)].map((reason) => `${reasons.filter((one) => one === reason).length} ${reason}`);
  return `0/${nodes.length} nodes are available: ${counts.sort().join(', ')}. no new claims to deallocate`;
}

const cases: readonly [what: string, reasons: readonly string[], remedies: readonly string[]][] = [
  ['no free GPU', lacks(gpu), ['device plugin']],
  ['a trainer already', lacks(gpu, 'cpu', disk), ['device plugin']],
  ['a taint', ['node(s) had untolerated taint(s)'], ['tolerations', 'device plugin']],
  ['a named taint', ['node(s) had untolerated taint {a.io/pool: ml}'], ['tolerations', 'device plugin']],
  ['other labels', ["node(s) didn't match Pod's node affinity/selector"], ['nodeSelector', 'device plugin']],
  ['a small disk', lacks(disk), [disk]],
  ['too few cores', lacks('cpu'), ['cpu']],
  ['too little memory', lacks('memory'), ['memory']],
  ['two shortages', lacks('cpu', 'memory'), ['cpu', 'memory']],
  ['too many pods', ['Too many pods'], ['number of pods']],
  ['a volume in another zone', ['node(s) had volume node affinity conflict'], []],
];

for (const [what, reasons, remedies] of cases) {
  it(`small system nodes do not change the remedy for GPU nodes with ${what}`, () => {
    const obstacle = (systemNodes: number, gpuNodes: number): string => {
      const nodes = [...Array(systemNodes).fill(lacks('cpu', 'memory', gpu)), ...Array(gpuNodes).fill(reasons)];
      return trainerObstacle(messageOf(nodes), requests) ?? 'none';
    };
    for (const text of [obstacle(1, 1), obstacle(3, 1), obstacle(2, 12)])
      assert.deepEqual(
        text.match(/(?<=requests\.)\S+|tolerations|nodeSelector|device plugin|number of pods/g) ?? [],
        remedies,
      );
    golden(what, obstacle(2, 2));
  });
}

it('a trainer without a GPU gets no advice about GPUs', () => {
  for (const reasons of [lacks('cpu'), ['node(s) had untolerated taint(s)']])
    assert.match(trainerObstacle(messageOf([reasons]), { cpu: 1 }) ?? '', /^(?!.*GPU).*spec\.trainers\./);
});
