// A node's disk refuses new trainers while another trainer works there. The failed pod must move without restarting the
// healthy one, and return if no other node is left. Requires `THAW_K8S_NODES=2` and an installed operator.
// Usage: `node --import tsx test/cluster/scenarios/faulty-node.ts`

import assert from 'node:assert/strict';
import { chmod, mkdir } from 'node:fs/promises';
import path from 'node:path';
import { conditionOf } from '@thaw/cluster/fine-tune-job.ts';
import { labels } from '@thaw/cluster/names.ts';
import { apply, kubectl, podsOf, readJob, state, until, untilCondition } from '../kubectl.ts';
import { smallJob } from '../small-job.ts';

const [namespace, name] = ['faulty-node', 'digits'];
const nodes = ['node', 'node-2'];
const waitSeconds = 400;
const disk = '/var/trainer-disk';
const inNamespace = (...args: string[]): Promise<string> => kubectl('-n', namespace, ...args);
const setSuspend = (suspend: boolean) =>
  inNamespace('patch', 'ftj', name, '--type=merge', '-p', JSON.stringify({ spec: { suspend } }));

async function setWritable(node: string, isWritable: boolean): Promise<void> {
  const folder = path.join(state, node === 'node' ? '' : node, disk);
  await mkdir(folder, { recursive: true });
  await chmod(folder, isWritable ? 0o777 : 0o555);
}

/** A job that outlasts the scenario. Each trainer creates its cache folder on the node's disk. */
async function longJob(): Promise<object> {
  const job = await smallJob(name, {}, { limits: { cpu: '250m' } });
  const command = ['sh', '-c', 'THAW_CACHE=/cache/$THAW_TRAINER_NAME exec thaw-trainer'];
  const volumeMounts = [
    { name: 'cache', mountPath: '/unused' },
    { name: 'disk', mountPath: '/cache' },
  ];
  const volumes = [{ name: 'disk', hostPath: { path: disk } }];
  const template = { spec: { containers: [{ name: 'trainer', command, volumeMounts }], volumes } };
  const stages = [{ name: 'last-block', trainable: ['head/**', 'last(1)'], epochs: 1000 }];
  const { model, train, trainers } = job.spec as Readonly<Record<string, object>>;
  const changes = {
    model: { ...model, input: { size: 32 } },
    train: { ...train, schedule: { stages } },
    trainers: { ...trainers, replicas: 1, template },
  };
  return { ...job, spec: { ...job.spec, ...changes } };
}

/** Waits until this many trainers are ready. Returns them, oldest first, and the Degraded condition. */
function untilReady(what: string, count: number) {
  return until(what, waitSeconds, async () => {
    const job = await readJob(namespace, name);
    if (job.status?.trainers.ready !== count) return undefined;
    const pods = (await podsOf(namespace, `${labels.role}=trainer`))
      .filter(({ status }) => status?.containerStatuses?.[0]?.ready)
      .sort((a, b) => String(a.metadata?.creationTimestamp).localeCompare(String(b.metadata?.creationTimestamp)))
      .map(({ metadata, spec, status }) => ({
        name: `${metadata?.name}`,
        node: `${spec?.nodeName}`,
        restarts: status?.containerStatuses?.[0]?.restartCount,
      }));
    if (pods.length !== count) return undefined;
    const degraded = conditionOf(job, 'Degraded');
    process.stdout.write(`${what}: ${JSON.stringify(pods)}\n  ${degraded?.reason}: ${degraded?.message}\n`);
    return { pods, degraded };
  });
}

try {
  await kubectl('create', 'namespace', namespace);
  for (const node of nodes) await setWritable(node, true);
  await apply(await longJob(), namespace);
  const [healthy = assert.fail()] = (await untilReady('started', 1)).pods;

  await setWritable(healthy.node, false);
  await inNamespace('scale', 'ftj', name, '--replicas=2');
  const { pods, degraded } = await untilReady('after the fault', 2);
  const [first, moved = assert.fail()] = pods;
  assert.deepEqual([first, moved.node === healthy.node, degraded?.status], [healthy, false, 'True']);
  assert.match(degraded?.message ?? '', new RegExp(`node ${healthy.node}: .*permission denied`));

  await setWritable(healthy.node, true);
  await kubectl('cordon', moved.node);
  await inNamespace('delete', 'pod', moved.name);
  await inNamespace('scale', 'ftj', name, '--replicas=3');
  const returned = await untilReady('scaled up with one node left', 3);
  assert.deepEqual([returned.pods[0], returned.degraded?.status], [healthy, 'False']);

  await kubectl('uncordon', moved.node);
  await setSuspend(true);
  await untilCondition(await readJob(namespace, name), 'Suspended', waitSeconds);
  await inNamespace('scale', 'ftj', name, '--replicas=1');
  await setSuspend(false);
  await untilReady('resumed', 1);
} finally {
  await kubectl('uncordon', ...nodes);
  await kubectl('delete', 'namespace', namespace, '--wait=false');
}
