import assert from 'node:assert/strict';
import { it } from 'node:test';
import type { FineTuneJobStatus } from '@thaw/cluster/fine-tune-job.ts';
import type { JobSpec } from '@thaw/job/schema/job.ts';
import { aVideoJob, whileCopying } from '../testing/some-facts.ts';
import { gpuLabelOfNode, gpuLabelsOfFlavors } from './gpu-nodes.ts';
import type { PodTemplate } from './kubernetes.ts';
import { preprocessorDeployment } from './preprocessors.ts';
import { settingsOf } from './settings.ts';
import { workloadOf } from './workload.ts';

type Labels = Readonly<Record<string, string>>;

const settings = settingsOf({ image: 'thaw', trainerImage: 'thaw-trainer' }, 'thaw-system');
const type = (name: string): Labels => ({ 'node.kubernetes.io/instance-type': name });
const product = (name: string): Labels => ({ 'nvidia.com/gpu.product': name, 'nvidia.com/gpu.present': 'true' });
const gke = (name: string, gpu: string): Labels => ({ ...type(name), 'cloud.google.com/gke-accelerator': gpu });
const aks = (name: string): Labels => ({ ...type(name), 'kubernetes.azure.com/accelerator': 'nvidia' });
const inZoneA = {
  spec: {
    affinity: {
      nodeAffinity: {
        requiredDuringSchedulingIgnoredDuringExecution: {
          nodeSelectorTerms: [{ matchExpressions: [{ key: 'zone', operator: 'In', values: ['a'] }] }],
        },
      },
    },
  },
};

function fits(template: PodTemplate | undefined, node: Labels): boolean {
  const terms =
    template?.spec.affinity?.nodeAffinity?.requiredDuringSchedulingIgnoredDuringExecution?.nodeSelectorTerms;
  return (terms ?? [{}]).some(({ matchExpressions = [] }) =>
    matchExpressions.every(({ key, operator, values = [] }) =>
      operator === 'DoesNotExist' ? !(key in node) : values.includes(node[key] ?? '') === (operator === 'In'),
    ),
  );
}

function trainerAfter(node: Labels, trainers: Partial<JobSpec['trainers']> = {}) {
  const status = { gpuModel: { nodeLabels: gpuLabelOfNode(node), flavorLabels: {} } } as FineTuneJobStatus;
  const job = aVideoJob({ trainers: { ...aVideoJob().spec.trainers, ...trainers } }, status);
  return workloadOf(job, settings, null).spec.podSets.at(-1)?.template;
}

/** The second node is an autoscaler's idea of a node with the same GPU, and so lacks NVIDIA's labels on a cloud. */
const clusters = [
  ['EKS', { ...type('g5.xlarge'), ...product('A10G') }, type('g5.4xlarge'), type('g6.xlarge')],
  ['GKE', { ...gke('g2-standard-4', 'l4'), ...product('L4') }, gke('g2-standard-8', 'l4'), gke('n1-standard-4', 't4')],
  ['AKS', aks('Standard_NC4as_T4_v3'), aks('Standard_NC4as_T4_v3'), aks('Standard_NC24ads_A100_v4')],
  ['k3s', { ...type('k3s'), ...product('L4') }, product('L4'), { ...type('k3s'), ...product('T4') }],
] as const;

for (const [cluster, first, same, other] of clusters) {
  it(`on ${cluster}, later trainers get the first one's GPU model, and preprocessing pods get no GPU node`, () => {
    const nodes = [first, same, other, type('m5.large')];
    const { template } = preprocessorDeployment(aVideoJob(), settings, whileCopying().preprocessing).spec;
    assert.deepEqual(
      nodes.map((node) => [fits(trainerAfter(first), node), fits(template, node)]),
      [
        [true, false],
        [true, false],
        [false, false],
        [false, true],
      ],
    );
  });
}

it("both affinities narrow the job's own", () => {
  const job = aVideoJob({ preprocessing: { template: inZoneA } });
  const { template } = preprocessorDeployment(job, settings, whileCopying().preprocessing).spec;
  const trainer = trainerAfter(product('L4'), { template: inZoneA });
  const nodes = [{ zone: 'a', ...product('L4') }, { zone: 'a' }, { zone: 'b', ...product('L4') }, { zone: 'b' }];
  assert.deepEqual(
    nodes.map((node) => `${fits(trainer, node)} ${fits(template, node)}`),
    ['true false', 'false true', 'false false', 'false false'],
  );
});

it('preprocessing pods have no affinity on Autopilot, or if the job selects GPU nodes for them', () => {
  const { preprocessing: needs } = whileCopying();
  const onGpus = aVideoJob({ preprocessing: { nodeSelector: { 'nvidia.com/gpu.present': 'true' } } });
  for (const { spec } of [
    preprocessorDeployment(aVideoJob(), settings, needs, { isAutopilot: true }),
    preprocessorDeployment(onGpus, settings, needs),
  ])
    assert.equal(spec.template?.spec.affinity, undefined);
});

it('a later admission needs the whole flavor only if that does not name its GPU model', () => {
  const named = { 'cloud.google.com/gke-accelerator': 'l4' };
  assert.deepEqual([{ ...named, spot: 'true' }, { pool: 'a' }].map(gpuLabelsOfFlavors), [named, { pool: 'a' }]);
});
