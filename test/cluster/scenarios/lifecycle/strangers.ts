// Checks both layers of a job's isolation: NetworkPolicies, and certificates and passwords for clusters that do not
// enforce them. A pod in another namespace tries each port of a training job. Also checks that no pod of the job has a
// Kubernetes API token.

import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import type { FineTuneJob } from '@thaw/cluster/fine-tune-job.ts';
import { labels, ports, type RequiredRole } from '@thaw/cluster/names.ts';
import { credentialsName } from '../../../../services/operator/objects/credentials.ts';
import { apply, kubectl, readJob, until } from '../../kubectl.ts';
import { changed } from '../../refused-jobs.ts';
import { smallJob } from '../../small-job.ts';

const trainingSeconds = 300;
const policySeconds = 60;
const tokenFolder = '/var/run/secrets/kubernetes.io/serviceaccount';

/** The job trains for the whole duration of the check. */
const endless = {
  'spec.trainers.replicas': 1,
  'spec.train.schedule': { stages: [{ name: 'head', trainable: ['head/**'], epochs: 1000 }] },
};

interface PodOfJob {
  readonly metadata: { readonly name: string; readonly labels: Readonly<Record<string, string>> };
  readonly spec: { readonly volumes: readonly { readonly projected?: unknown }[] };
  readonly status: { readonly podIP: string };
}

export async function strangers(namespace: string): Promise<string> {
  const other = `${namespace}-other`;
  await kubectl('delete', 'namespace', other, '--ignore-not-found');
  await kubectl('create', 'namespace', other);
  try {
    await startStranger(other);
    await apply(changed(await smallJob('digits'), endless), namespace);
    const job = await until('training', trainingSeconds, async () => {
      const found = await readJob(namespace, 'digits');
      return found.status?.trainers.ready === 1 ? found : undefined;
    });
    const pods = await podsOf(job);
    await Promise.all(pods.map((pod) => hasNoToken(pod, namespace)));
    const speak = (role: RequiredRole, certificate: readonly string[] = []) => {
      const address = pods.find(({ metadata }) => metadata.labels[labels.role] === role)?.status.podIP ?? '';
      return speakTo(other, address, role, certificate);
    };
    return await keptOut(job, speak);
  } finally {
    await kubectl('delete', 'namespace', other, '--wait=false');
  }
}

async function podsOf({ metadata }: FineTuneJob): Promise<readonly PodOfJob[]> {
  const selector = `${labels.uid}=${metadata.uid}`;
  const list = await kubectl('get', 'pods', '-n', metadata.namespace, '-l', selector, '-o', 'json');
  const pods = (JSON.parse(list) as { items: PodOfJob[] }).items;
  assert.equal(pods.length, roles.length, 'each role has a pod under the restricted standard');
  return pods;
}

async function hasNoToken({ metadata, spec }: PodOfJob, namespace: string): Promise<void> {
  assert.ok(!spec.volumes.some(({ projected }) => projected), `${metadata.name} has a projected volume`);
  await kubectl('exec', metadata.name, '-n', namespace, '--', 'test', '!', '-e', tokenFolder);
}

type Speak = (role: RequiredRole, certificate?: readonly string[]) => Promise<string>;
const roles: readonly RequiredRole[] = ['coordinator', 'broker', 'trainer'];

async function keptOut(job: FineTuneJob, speak: Speak): Promise<string> {
  const { namespace } = job.metadata;
  for (const role of roles) assert.match(await speak(role), /^no connection/, `${role}, with its policy`);
  await kubectl('delete', 'networkpolicies', '--all', '-n', namespace);
  const said: string[] = [];
  for (const role of roles) {
    const answer = await until(`a connection to the ${role}`, policySeconds, async () => {
      const found = await speak(role);
      return found.startsWith('no connection') ? undefined : found;
    });
    assert.match(answer, /^refused/, `${role}, without a policy and a certificate: ${answer}`);
    said.push(`${role} ${answer}`);
  }
  const secret = JSON.parse(await kubectl('get', 'secret', credentialsName(job), '-n', namespace, '-o', 'json')) as {
    data: Record<string, string>;
  };
  const value = (key: string): string => Buffer.from(secret.data[key] ?? '', 'base64').toString();
  const certificate = ['trainer.pem', 'trainer-key.pem'].map(value);
  const answer = await speak('broker', certificate);
  assert.match(answer, /^refused: .*Authorization/, `the broker, with a certificate and no password: ${answer}`);
  return `no connection with policies; without: ${said.join(', ')}; with a certificate and no password ${answer}`;
}

async function startStranger(namespace: string): Promise<void> {
  const container = { name: 'stranger', image: 'localhost/thaw:dev', command: ['sleep', '1000'] };
  const spec = { terminationGracePeriodSeconds: 0, containers: [{ ...container, imagePullPolicy: 'Never' }] };
  await apply({ apiVersion: 'v1', kind: 'Pod', metadata: { name: 'stranger' }, spec }, namespace);
  await kubectl('wait', '--for=condition=Ready', 'pod/stranger', '-n', namespace, '--timeout=60s');
}

const portOf: Readonly<Record<RequiredRole, number>> = {
  coordinator: ports.coordinator,
  broker: ports.broker,
  trainer: ports.blobs,
};

async function speakTo(
  namespace: string,
  address: string,
  role: RequiredRole,
  [cert = '', key = '']: readonly string[],
): Promise<string> {
  const script = await readFile(new URL('stranger.mjs', import.meta.url), 'utf8');
  const environment = cert === '' ? [] : ['env', `CERT=${cert}`, `KEY=${key}`];
  const node = ['node', '--input-type=module', '-e', script, address, String(portOf[role])];
  const protocol = role === 'broker' ? 'nats' : 'http2';
  const said = await kubectl('exec', 'stranger', '-n', namespace, '--', ...environment, ...node, protocol);
  return said.trim();
}
