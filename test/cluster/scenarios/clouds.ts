// Applies the video guide's job, with its real model and 250,000 simulated videos. Its trainers must be scheduled on fake
// nodes of EKS, GKE and AKS, where they never start, and the status must name the obstacle on unsuitable nodes. Requires an
// installed operator. Usage: `node --import tsx test/cluster/scenarios/clouds.ts`

import assert from 'node:assert/strict';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import type { V1Pod } from '@kubernetes/client-node';
import { conditionOf } from '@thaw/cluster/fine-tune-job.ts';
import { labels, type PodRole } from '@thaw/cluster/names.ts';
import { architectureSelector, ownArchitecture } from '@thaw/cluster/restricted-pod.ts';
import { bytesOfQuantity } from '@thaw/common/text/byte-quantity.ts';
import { aGpuNode, gpuNodes, type NodeType, nodeObject, systemNode } from '@thaw/operator/testing/cloud-nodes.ts';
import { repositoryRoot } from '../../../packages/setup/locations.mjs';
import { smallVideo } from '../../support/fixtures/small-video.ts';
import { startSimulatedBucket } from '../../support/s3/simulated-bucket.ts';
import { thawOutput } from '../../support/thaw-process.ts';
import { apply, clusterEnvironment, kubectl, podsOf, readJob, until } from '../kubectl.ts';
import { host } from '../seaweed.ts';

const namespace = 'clouds';
const example = path.join(repositoryRoot, 'examples', 'bucket-videos.yaml');
const inNamespace = (...args: string[]): Promise<string> => kubectl('-n', namespace, ...args);
const podsWith = (role: PodRole) => podsOf(namespace, `${labels.role}=${role}`);
const requestsOf = (pod?: V1Pod) => pod?.spec?.containers[0]?.resources?.requests ?? {};
/** An allowance for a provider's DaemonSets. */
const daemonRequests = { cpu: '600m', memory: '900Mi' };

const obstacles: readonly [what: string, node: NodeType, message: RegExp][] = [
  ['a missing GPU', aGpuNode({ 'nvidia.com/gpu': '0' }), /no node has a free nvidia\.com\/gpu/],
  ['a taint', aGpuNode({}, [{ key: 'team', value: 'ml', effect: 'NoSchedule' }]), /spec\.trainers\.tolerations/],
  ['a small disk', aGpuNode({ 'ephemeral-storage': '8Gi' }), /with spec\S*\.ephemeral-storage set/],
  ['too few cores', aGpuNode({ cpu: '1930m' }), /with spec\S*\.cpu set/],
];

/** Replaces the fake nodes, which stay Ready for 50 s, and the trainer pods. `neighbors` are requests of other pods. */
async function useNodes(type: NodeType, neighbors: readonly object[]): Promise<void> {
  await removeNodes();
  const nodes = { 'system-1': systemNode, 'system-2': systemNode, 'gpu-1': type, 'gpu-2': type };
  const containers = neighbors.map((requests, i) => ({ name: `c${i}`, image: 'none', resources: { requests } }));
  const items = Object.entries(nodes).flatMap(([name, one]) => {
    const metadata = { name, labels: { fake: 'true', ...architectureSelector(ownArchitecture) } };
    const allocatable = { ...one.allocatable, pods: '58' };
    const status = { allocatable, capacity: allocatable, conditions: [{ type: 'Ready', status: 'True' }] };
    const pod = { apiVersion: 'v1', kind: 'Pod', metadata, spec: { nodeName: name, containers } };
    return [pod, { ...nodeObject(name, one), metadata, status }];
  });
  await apply({ apiVersion: 'v1', kind: 'List', items }, namespace);
  await until('ready nodes', 30, async () =>
    (await kubectl('get', 'nodes', '-o', 'jsonpath={..taints}')).includes('not-ready') ? undefined : true,
  );
  await inNamespace('delete', 'pods', '--force', '-l', `${labels.role}=trainer`);
}

async function removeNodes(): Promise<void> {
  await inNamespace('delete', 'nodes,pods', '--force', '-l', 'fake');
}

/** The message of the Running condition, once it concerns a current trainer pod. */
function pendingMessage(seconds: number): Promise<string> {
  return until('an unschedulable trainer', seconds, async () => {
    const { reason, message = '' } = conditionOf(await readJob(namespace, 'videos'), 'Running') ?? {};
    if (reason !== 'Unschedulable') return undefined;
    return (await podsWith('trainer')).some(({ metadata }) => message.includes(`${metadata?.name}:`))
      ? message
      : undefined;
  });
}

const cwd = await mkdtemp(path.join(tmpdir(), 'thaw-clouds-'));
const videos = [await smallVideo(cwd, { name: 'a.mp4', seconds: 10 })];
const bucket = await startSimulatedBucket({
  clips: 250_000,
  classes: 400,
  videos,
  clipBytes: 3e6,
  latencyMilliseconds: 0,
  host,
});
try {
  await kubectl('create', 'namespace', namespace);
  await apply({ apiVersion: 'v1', kind: 'Secret', metadata: { name: 's3' }, stringData: bucket.env }, namespace);
  await thawOutput(['upload', example, '-n', namespace], { cwd, env: { ...clusterEnvironment, ...bucket.env } });
  await inNamespace('apply', '-f', example);
  await pendingMessage(900);
  const [[coordinator], [broker]] = [await podsWith('coordinator'), await podsWith('broker')];
  for (const [what, node, expected] of obstacles) {
    await useNodes(node, [daemonRequests]);
    const message = await pendingMessage(30);
    process.stdout.write(`${what}: ${message}\n`);
    assert.match(message, expected);
  }
  for (const [provider, node] of Object.entries(gpuNodes)) {
    // A node without a taint may also get the job's other pods.
    await useNodes(node, [daemonRequests, ...(node.taints.length === 0 ? [coordinator, broker].map(requestsOf) : [])]);
    const second = await until(`two trainers on ${provider}`, 30, async () =>
      (await podsWith('trainer')).filter(({ spec }) => spec?.nodeName).at(1),
    );
    process.stdout.write(`${provider}: two trainers are scheduled with ${JSON.stringify(requestsOf(second))}\n`);
  }
  const status = await inNamespace('exec', `${coordinator?.metadata?.name}`, '--', 'cat', '/proc/1/status');
  const [peakBytes, { memory = '0' }] = [1024 * Number(/VmHWM:\s*(\d+)/.exec(status)?.[1]), requestsOf(coordinator)];
  process.stdout.write(`the coordinator has used up to ${Math.round(peakBytes / 2 ** 20)}Mi, and requests ${memory}\n`);
  assert.ok(peakBytes < bytesOfQuantity(memory));
} finally {
  bucket.close();
  await removeNodes();
  await kubectl('delete', 'namespace', namespace, '--wait=false');
  await rm(cwd, { recursive: true, force: true });
}
