// A job's only trainer hangs, keeps aborting, and cannot start. Each time, its pod must move to the other node. Then both
// nodes get another engine. The trainers run the GPU's code path on the CPU.
// Requires `THAW_K8S_NODES=2` and an installed operator.
// Usage: `node --import tsx test/cluster/scenarios/faulty-gpu.ts`

import assert from 'node:assert/strict';
import { appendFile, chmod, copyFile, mkdir, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { conditionOf } from '@thaw/cluster/fine-tune-job.ts';
import { labels } from '@thaw/cluster/names.ts';
import { engineFaultEnv, engineFaultPreload, engineFaultText } from '../../support/engine-fault.ts';
import { apply, kubectl, podsOf, readJob, state, until, untilCondition } from '../kubectl.ts';
import { smallJob } from '../small-job.ts';

const [namespace, name] = ['faulty-gpu', 'digits'];
const nodes = ['node', 'node-2'];
const [waitSeconds, replacementSecondsMax] = [400, 180];
/** A folder of each node, with the trainers' command and their fault. */
const folder = '/var/faulty-gpu';
const fileOn = (node: string, file: string): string => path.join(state, node === 'node' ? '' : node, folder, file);
const inNamespace = (...args: string[]): Promise<string> => kubectl('-n', namespace, ...args);
const print = (line: string): void => void process.stdout.write(`${line}\n`);

/** Makes a node healthy. With a rounding error in Math.exp(), its trainers are refused, as with another driver. */
async function setUp(node: string, hasOtherEngine = false): Promise<void> {
  await mkdir(fileOn(node, ''), { recursive: true });
  await copyFile(engineFaultPreload, fileOn(node, 'preload.cjs'));
  if (hasOtherEngine)
    await appendFile(fileOn(node, 'preload.cjs'), 'const { exp } = Math; Math.exp = (x) => exp(x) * (1 + 1e-6);');
  await writeFile(fileOn(node, 'fault'), '');
  await writeFile(fileOn(node, 'start'), `#!/bin/sh\nTHAW_TEST_DEVICE_PATH=1 exec thaw-trainer\n`);
  await chmod(fileOn(node, 'start'), 0o755);
}

/** A job that outlasts the scenario. */
async function longJob(): Promise<object> {
  const job = await smallJob(name, {}, { limits: { cpu: '700m' } });
  const env = Object.entries(engineFaultEnv(`${folder}/fault`, `${folder}/preload.cjs`)).map(([name, value]) => ({
    name,
    value,
  }));
  const trainer = {
    name: 'trainer',
    command: [`${folder}/start`],
    env,
    volumeMounts: [{ name: 'gpu', mountPath: folder }],
  };
  const template = { spec: { containers: [trainer], volumes: [{ name: 'gpu', hostPath: { path: folder } }] } };
  const stages = [{ name: 'last-block', trainable: ['head/**', 'last(1)'], epochs: 1000 }];
  const { model, train, trainers } = job.spec as Readonly<Record<string, object>>;
  const changes = {
    model: { ...model, input: { size: 32 } },
    train: { ...train, schedule: { stages } },
    trainers: { ...trainers, replicas: 1, template },
  };
  return { ...job, spec: { ...job.spec, ...changes } };
}

/** Waits until a trainer on another node than `faulty` is ready, and returns its node. */
function untilReady(what: string, seconds: number, faulty?: string): Promise<string> {
  return until(what, seconds, async () => {
    const pods = await podsOf(namespace, `${labels.role}=trainer`);
    return pods.find(({ spec, status }) => spec?.nodeName !== faulty && status?.containerStatuses?.[0]?.ready)?.spec
      ?.nodeName;
  });
}

async function untilAdvanced(): Promise<void> {
  const step = async (): Promise<number> => (await readJob(namespace, name)).status?.progress?.step ?? 0;
  const before = await step();
  await until('training advances', waitSeconds, async () => (await step()) > before || undefined);
}

async function moveAfter(what: string, inject: (node: string) => Promise<unknown>): Promise<void> {
  const node = await untilReady('a trainer is ready', waitSeconds);
  await untilAdvanced();
  const started = Date.now();
  await inject(node);
  const next = await untilReady(`a replacement after ${what}`, replacementSecondsMax, node);
  const degraded = conditionOf(await readJob(namespace, name), 'Degraded');
  print(
    `${what}: ready on ${next} after ${Math.round((Date.now() - started) / 1000)} s\n  ${degraded?.reason}: ${degraded?.message}`,
  );
  assert.equal(degraded?.status, 'True');
  await setUp(node);
  await suspendAndResume();
}

/** Also forgets the avoided nodes. */
async function suspendAndResume(): Promise<void> {
  const setSuspend = (suspend: boolean) =>
    inNamespace('patch', 'ftj', name, '--type=merge', '-p', JSON.stringify({ spec: { suspend } }));
  await setSuspend(true);
  await untilCondition(await readJob(namespace, name), 'Suspended', waitSeconds);
  await setSuspend(false);
}

const fault = (node: string, effect: 'hang' | 'abort') =>
  writeFile(fileOn(node, 'fault'), engineFaultText({ effect, phase: 'apply' }));

try {
  await kubectl('create', 'namespace', namespace);
  for (const node of nodes) await setUp(node);
  await apply(await longJob(), namespace);
  await moveAfter('a hang', (node) => fault(node, 'hang'));
  await moveAfter('repeated aborts', (node) => fault(node, 'abort'));
  await moveAfter('a start error', (node) => chmod(fileOn(node, 'start'), 0o644).then(() => fault(node, 'abort')));

  await untilReady('a trainer is ready', waitSeconds);
  for (const node of nodes) await setUp(node, true);
  await inNamespace('delete', 'pod', '-l', `${labels.role}=trainer`);
  const waiting = await until('the job waits for its engine', replacementSecondsMax, async () => {
    const running = conditionOf(await readJob(namespace, name), 'Running');
    return running?.reason === 'EngineClassMismatch' ? running.message : undefined;
  });
  print(`another engine: ${waiting}`);
  await kubectl(...(/`kubectl (.*?)`/.exec(waiting)?.[1] ?? assert.fail()).split(' '));
  await suspendAndResume();
  await untilReady('a trainer with the new engine is ready', waitSeconds);
  await untilAdvanced();
  print('training continues on the new engine');
} finally {
  await kubectl('delete', 'namespace', namespace, '--wait=false');
}
