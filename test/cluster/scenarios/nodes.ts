// Multi-node cases: a trainer's node is lost, a node is drained, and a model is served while the next job trains. Each
// job must end with the same weights as a local `thaw run`, and no pod may be scheduled on the node with another
// architecture. Run `THAW_K8S_NODES=3 test/cluster/node/up` and `test/cluster/load` first.
// Usage: `node --import tsx test/cluster/scenarios/nodes.ts [CASE…]`

import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { promisify } from 'node:util';
import type { V1Pod } from '@kubernetes/client-node';
import type { FineTuneJob } from '@thaw/cluster/fine-tune-job.ts';
import { defaultClaim, labels, ports, trainerSelector } from '@thaw/cluster/names.ts';
import { resultFiles } from '@thaw/results/result-files.ts';
import { stringify } from 'yaml';
import { repositoryRoot } from '../../../packages/setup/locations.mjs';
import {
  apply,
  clusterEnvironment,
  kubectl,
  podsOf,
  readJob,
  until,
  untilCondition,
  watchJobs,
  watchObjects,
} from '../kubectl.ts';
import { smallJob } from '../small-job.ts';
import { brokenRules } from '../status-rules.ts';

const waitSeconds = 900;
/** Bytes that a trainer must have sent before its routes are compared: those of several steps. */
const observedBytesMin = 500_000;
const hostname = 'kubernetes.io/hostname';

const otherNodes = { matchExpressions: [{ key: hostname, operator: 'In', values: ['node-2', 'node-3'] }] };
/** A pod template that spreads trainers evenly over the nodes that can be lost. */
const spread = {
  spec: {
    affinity: { nodeAffinity: { requiredDuringSchedulingIgnoredDuringExecution: { nodeSelectorTerms: [otherNodes] } } },
    topologySpreadConstraints: [
      {
        maxSkew: 1,
        topologyKey: hostname,
        whenUnsatisfiable: 'DoNotSchedule',
        nodeTaintsPolicy: 'Honor',
        labelSelector: { matchLabels: { [labels.role]: 'trainer' } },
      },
    ],
  },
};

/** Each case resolves with its job, which is Complete. */
const cases: Readonly<Record<string, (namespace: string) => Promise<FineTuneJob>>> = {
  /**
   * Three trainers run on two nodes under default-deny policies, and the node with one trainer is lost. The volumes of
   * workspace and broker belong to the first node, which stays.
   */
  async lost(namespace) {
    await denyByDefault(namespace);
    const coordinator = { nodeSelector: { [hostname]: 'node' } };
    const trainers = { ...((await tinyJob('digits')).spec.trainers as object), replicas: 3, template: spread };
    const job = await training(namespace, 'digits', { coordinator, trainers });
    const nodes = await nodesOf(namespace, trainerSelector(job.metadata.uid));
    const node = nodes.find((name) => nodes.indexOf(name) === nodes.lastIndexOf(name));
    assert.ok(node && new Set(nodes).size === 2, `trainers run on ${nodes.join(', ')}`);
    await requireDirectGradients(job);
    await run('test/cluster/node/lose', node);
    try {
      await requireUnfinished(job, `${node} is lost`);
      return await untilCondition(job, 'Complete', waitSeconds);
    } finally {
      await run('test/cluster/node/start', node);
    }
  },

  /** The coordinator's node is drained, and the workspace follows it to another one. The broker's volume stays. */
  async drained(namespace) {
    await movableWorkspace(namespace);
    const job = await training(namespace, 'digits');
    const [node = ''] = await nodesOf(namespace, `${labels.role}=coordinator`);
    const hasBroker = (await nodesOf(namespace, `${labels.role}=broker`)).includes(node);
    try {
      const pods = `--pod-selector=${labels.uid}=${job.metadata.uid}`;
      await kubectl('drain', node, pods, '--delete-emptydir-data', '--timeout=3m');
      await requireUnfinished(job, `${node} is drained${hasBroker ? ', with the broker' : ''}`);
      await until('the coordinator on another node', waitSeconds, async () =>
        (await nodesOf(namespace, `${labels.role}=coordinator`)).find((name) => name !== node),
      );
    } finally {
      await kubectl('uncordon', node);
    }
    return untilCondition(job, 'Complete', waitSeconds);
  },

  /** The workspace could be mounted anywhere, so only the pods' affinity keeps them on one node. */
  async served(namespace) {
    await movableWorkspace(namespace);
    // The first job is short, and shares no stage with the second, which therefore trains all of them.
    const stages = [{ name: 'head', trainable: ['head/**'], epochs: 1 }];
    const { spec } = await tinyJob('first');
    const train = { ...(spec.train as object), seed: 8, schedule: { stages } };
    await apply(await tinyJob('first', { train, trainers: { ...(spec.trainers as object), replicas: 1 } }), namespace);
    await untilCondition(await readJob(namespace, 'first'), 'Complete', waitSeconds);
    await apply(await run('thaw', 'serve', 'first', '--kube', '-n', namespace), namespace);
    const serves = () => kubectl('rollout', 'status', 'deployment/first-serve', '-n', namespace, '--timeout=10m');
    await serves();

    const job = await training(namespace, 'digits');
    const holders = await nodesOf(namespace, `${labels.workspace}=${defaultClaim}`);
    assert.deepEqual(holders, [holders[0], holders[0]], 'the served model and the coordinator share a node');
    await kubectl('get', '--raw', `/api/v1/namespaces/${namespace}/services/first-serve:http/proxy/healthz`);
    await requireUnfinished(job, `the model is served on ${holders[0]}`);
    return untilCondition(job, 'Complete', waitSeconds);
  },
};

/** Runs a program of this checkout, and resolves with its stdout. */
async function run(program: string, ...args: readonly string[]): Promise<string> {
  const options = { env: clusterEnvironment };
  return (await promisify(execFile)(path.join(repositoryRoot, program), args, options)).stdout;
}

/** The small job with smaller images. Its trainers are throttled to leave time for injecting faults. */
async function tinyJob(name: string, changes = {}): ReturnType<typeof smallJob> {
  const job = await smallJob(name, changes, { limits: { cpu: '250m' } });
  return { ...job, spec: { ...job.spec, model: { ...(job.spec.model as object), input: { size: 32 } } } };
}

/** Applies the job, and resolves when all trainers are ready. */
async function training(namespace: string, name: string, changes = {}): Promise<FineTuneJob> {
  await apply(await tinyJob(name, changes), namespace);
  return until(`${name} trains`, waitSeconds, async () => {
    const job = await readJob(namespace, name);
    return job.status?.state === 'Training' && job.status.trainers.ready === job.spec.trainers.replicas
      ? job
      : undefined;
  });
}

async function denyByDefault(namespace: string): Promise<void> {
  const spec = { podSelector: {}, policyTypes: ['Ingress', 'Egress'] };
  await apply(
    { apiVersion: 'networking.k8s.io/v1', kind: 'NetworkPolicy', metadata: { name: 'deny' }, spec },
    namespace,
  );
  await apply(await readFile(path.join(repositoryRoot, 'deploy/k8s/egress.yaml'), 'utf8'), namespace);
}

/** Waits until every trainer has sent gradients directly to another node, and checks that few went through the broker. */
async function requireDirectGradients({ metadata: { namespace, uid } }: FineTuneJob): Promise<void> {
  for (const { metadata, spec } of await podsOf(namespace, trainerSelector(uid))) {
    const url = `/api/v1/namespaces/${namespace}/pods/${metadata?.name}:${ports.metrics}/proxy/metrics`;
    const { direct, broker } = await until(`direct gradients from ${metadata?.name}`, waitSeconds, async () => {
      const lines = (await kubectl('get', '--raw', url)).split('\n');
      const bytesOver = (route: string): number => {
        const parts = ['thaw_trainer_network_bytes_total{', `node="${spec?.nodeName}"`, `route="${route}"`];
        const line = lines.find((one) => parts.every((part) => one.includes(part)));
        return Number(line?.split(' ').at(-1) ?? 0);
      };
      const sent = { direct: bytesOver('direct'), broker: bytesOver('broker') };
      return sent.direct + sent.broker > observedBytesMin ? sent : undefined;
    });
    process.stdout.write(
      `  a trainer on ${spec?.nodeName} sent ${direct} bytes directly and ${broker} to the broker\n`,
    );
    assert.ok(broker < direct / 10, 'gradients bypass the broker');
  }
}

/** A fault injected after the job has finished tests nothing. */
async function requireUnfinished({ metadata }: FineTuneJob, what: string): Promise<void> {
  const { status } = await readJob(metadata.namespace, metadata.name);
  assert.notEqual(status?.state, 'Complete', `the job completed before ${what}`);
  process.stdout.write(`  ${what}; the job is ${status?.state}\n`);
}

/** The node of each pod that has one and is not being deleted. */
async function nodesOf(namespace: string, selector: string): Promise<readonly string[]> {
  return (await podsOf(namespace, selector)).flatMap(({ spec }) => spec?.nodeName ?? []);
}

async function movableWorkspace(namespace: string): Promise<void> {
  const spec = {
    storageClassName: 'movable',
    accessModes: ['ReadWriteOnce'],
    resources: { requests: { storage: '1Gi' } },
  };
  await apply({ apiVersion: 'v1', kind: 'PersistentVolumeClaim', metadata: { name: defaultClaim }, spec }, namespace);
}

async function digestOnThisMachine(): Promise<string> {
  const folder = await mkdtemp(path.join(tmpdir(), 'thaw-nodes-'));
  try {
    const [file, out] = [path.join(folder, 'digits.yaml'), path.join(folder, 'out')];
    await writeFile(file, stringify(await tinyJob('digits')));
    await run('thaw', 'run', file, '--trainers', '1', '--out', out, '--fresh');
    return (JSON.parse(await readFile(resultFiles(out).report, 'utf8')) as { weightsDigest: string }).weightsDigest;
  } finally {
    await rm(folder, { recursive: true, force: true });
  }
}

/** Runs a case in its own namespace, so that it cannot reuse stages trained by another. */
async function prove(name: string, happen: (namespace: string) => Promise<FineTuneJob>, expected: string) {
  const namespace = `nodes-${name}`;
  await kubectl('delete', 'namespace', namespace, '--ignore-not-found');
  await kubectl('create', 'namespace', namespace);
  await kubectl('label', 'namespace', namespace, 'pod-security.kubernetes.io/enforce=restricted');
  const changes = watchJobs(namespace);
  const pods = watchObjects<V1Pod>('pods', namespace);
  const started = performance.now();
  try {
    const { status, metadata } = await happen(namespace);
    assert.equal(status?.result?.weightsDigest, expected);
    assert.deepEqual(brokenRules(changes.seen.filter((job) => job.metadata.uid === metadata.uid)), []);
    const used = [...new Set(pods.seen.flatMap(({ spec }) => spec?.nodeName ?? []))].sort();
    assert.ok(used.length > 1 && !used.includes('foreign'), `pods were scheduled on ${used.join(', ')}`);
    const seconds = ((performance.now() - started) / 1000).toFixed(0);
    process.stdout.write(`${name}: the same weights after ${seconds} s, with pods on ${used.join(', ')}\n`);
  } finally {
    changes.stop();
    pods.stop();
    await kubectl('delete', 'namespace', namespace, '--wait=false');
  }
}

await kubectl('wait', '--for=condition=Ready', 'node/node-3', 'node/foreign');
await run('thaw', 'k8s', 'install', '--overlay', path.join(import.meta.dirname, 'mixed-nodes'));
const expected = process.env.EXPECTED_DIGEST ?? (await digestOnThisMachine());
process.stdout.write(`local run: ${expected}\n`);
const wanted = process.argv.slice(2);
for (const [name, happen] of Object.entries(cases)) {
  if (wanted.length > 0 && !wanted.includes(name)) continue;
  await prove(name, happen, expected).catch((error: Error) => {
    process.stdout.write(`FAILED ${name}: ${error.message}\n`);
    process.exitCode = 1;
  });
}
