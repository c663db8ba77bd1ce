// Checks that Thaw's ports refuse a pod in another namespace on a cluster that does not enforce NetworkPolicies, and that
// their owner still reaches them. Policies are additive, so one that allows all traffic stands in for such a cluster.

import assert from 'node:assert/strict';
import { execFile, spawn } from 'node:child_process';
import { mkdtemp, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { createInterface } from 'node:readline';
import { after, before, describe, it, type TestContext } from 'node:test';
import { promisify } from 'node:util';
import type { V1Pod } from '@kubernetes/client-node';
import { labels, ports, workspaceCache } from '@thaw/cluster/names.ts';
import { isPackName } from '@thaw/common/features/pack.ts';
import { featureFolder } from '@thaw/common/features/pack-store.ts';
import { repositoryRoot } from '../../packages/setup/locations.mjs';
import { tinyClasses } from '../support/fixtures/tiny-images.ts';
import { aTinyJob, type Fields, writeTinyJob } from '../support/fixtures/tiny-job.ts';
import { apply, clusterEnvironment, kubectl, podsOf, readJob, state, until, untilCondition } from './kubectl.ts';
import type { Outcome } from './outside-client.ts';

const namespace = 'test-ports';
const outside = 'test-ports-outside';
const system = 'thaw-system';
const monitoring = path.join(repositoryRoot, 'deploy', 'k8s', 'components', 'monitoring');
const run = (program: string, args: readonly string[], cwd = repositoryRoot) =>
  promisify(execFile)(path.join(repositoryRoot, program), args, { cwd, env: clusterEnvironment });

const allowAll = {
  apiVersion: 'networking.k8s.io/v1',
  kind: 'NetworkPolicy',
  metadata: { name: 'allow-all' },
  spec: { podSelector: {}, policyTypes: ['Ingress', 'Egress'], ingress: [{}], egress: [{}] },
};

const role = (name: string): string => `${labels.job}=endless,${labels.role}=${name}`;
const app = (name: string): string => `app.kubernetes.io/name=${name}`;
const servePort = 8080;
/** The metrics server has no page at `/`. */
const metrics = { [ports.metrics]: 'HTTP 404' };

/** Every port that accepts a connection from another pod. A NetworkPolicy in force would make some of them time out. */
const reachable = [
  { name: 'operator', at: system, selector: app('thaw-operator'), open: metrics },
  { name: 'monitoring', at: system, selector: app('grafana'), open: {} },
  {
    name: 'coordinator',
    at: namespace,
    selector: role('coordinator'),
    open: { [ports.coordinator]: 'refused', ...metrics },
  },
  { name: 'broker', at: namespace, selector: role('broker'), open: { [ports.broker]: 'refused' } },
  {
    name: 'trainer',
    at: namespace,
    selector: role('trainer'),
    open: { [ports.blobs]: 'refused', [ports.gradients]: 'refused', ...metrics },
  },
  { name: 'serving', at: namespace, selector: app('thaw-serve'), open: { [servePort]: 'HTTP 401' } },
];

describe('the ports of a cluster without NetworkPolicies', () => {
  let folder = '';
  const thaw = async (...args: readonly string[]) => (await run('thaw', [...args, '-n', namespace], folder)).stdout;
  const image = () => readFile(path.join(folder, 'images', 'circle', '000.png'));

  async function start(name: string, spec: Fields) {
    const trainers = { ...(spec.trainers as Fields), resources: { requests: { cpu: '100m', memory: '256Mi' } } };
    const job = aTinyJob({ metadata: { name }, spec: { ...spec, trainers, output: undefined } });
    await writeFile(path.join(folder, 'job.yaml'), job);
    await thaw('upload', 'job.yaml');
    await apply(job, namespace);
    return readJob(namespace, name);
  }

  before(async () => {
    folder = await mkdtemp(path.join(tmpdir(), 'thaw-ports-'));
    await writeTinyJob(folder);
    await run('thaw', ['k8s', 'install', '--overlay', path.join('deploy', 'k8s', 'overlays', 'dev')]);
    await run('test/cluster/monitoring-images', []);
    await kubectl('apply', '-k', monitoring);
    for (const name of [namespace, outside]) await kubectl('create', 'namespace', name);
    for (const name of [namespace, system]) await apply(allowAll, name);
    await kubectl('run', 'client', '-n', outside, '--image=localhost/thaw:dev', '--command', '--', 'sleep', 'infinity');

    await untilCondition(await start('tiny', {}), 'Complete', 600);
    // The node has few CPUs.
    await apply((await thaw('serve', 'tiny', '--kube', '--processes', '1')).replace('cpu: "1"', 'cpu: 50m'), namespace);
    const stages = [{ name: 'head', trainable: ['head/**'], epochs: 10_000 }];
    await start('endless', { train: { schedule: { stages } }, trainers: { replicas: 2, min: 2 } });
    await until('2 active trainers', 600, async () => {
      const { status } = await readJob(namespace, 'endless');
      return status?.state === 'Training' && status.trainers.ready === 2 ? true : undefined;
    });
    await kubectl('rollout', 'status', 'deploy/tiny-serve', '-n', namespace, '--timeout=5m');
    await kubectl('rollout', 'status', 'deploy/grafana', '-n', system, '--timeout=5m');
  });
  after(async () => {
    await kubectl('delete', 'namespace', namespace, outside, '--wait=false', '--ignore-not-found');
    await kubectl('delete', 'networkpolicy', allowAll.metadata.name, '-n', system, '--ignore-not-found');
    await kubectl('delete', '-k', monitoring, '--wait=false', '--ignore-not-found');
    await rm(folder, { recursive: true, force: true });
  });

  for (const { name, at, selector, open } of reachable) {
    it(`the ${name} pod shows another namespace no more than its metrics and health`, async (context) => {
      const pods = await podsOf(at, selector);
      assert.notEqual(pods.length, 0);
      for (const pod of pods) {
        const found = await verdicts(pod);
        context.diagnostic(`${pod.metadata?.name}: ${JSON.stringify(found)}`);
        assert.deepEqual(Object.fromEntries(Object.entries(found).filter(([, verdict]) => verdict !== 'closed')), open);
        for (const [port, verdict] of Object.entries(found))
          if (verdict.startsWith('HTTP')) await requireOnlyMetrics(`http://${pod.status?.podIP}:${port}`);
      }
    });
  }

  it('port forwarding reaches the live page and the served model without a token', async (context) => {
    const coordinator = await kubectl('get', 'deploy', '-n', namespace, '-l', role('coordinator'), '-o', 'name');
    const page = await fetch(await forward(context, namespace, coordinator.trim(), ports.page));
    assert.equal(page.status, 200);
    assert.match(await page.text(), /<html/);
    const served = await forward(context, namespace, 'svc/tiny-serve', 80);
    const prediction = await fetch(`${served}/predict`, { method: 'POST', body: await image() });
    assert.match(await prediction.text(), /^{"label":/);
  });

  it('port forwarding reaches Grafana, and Prometheus, which scrapes every pod with metrics', async (context) => {
    assert.equal((await fetch(await forward(context, system, 'svc/grafana', 3000))).status, 200);
    const prometheus = await forward(context, system, 'svc/prometheus', 9090);
    const scraped = reachable.filter(({ open }) => ports.metrics in open || servePort in open);
    for (const { metadata } of (await Promise.all(scraped.map(({ at, selector }) => podsOf(at, selector)))).flat()) {
      const query = `up{pod="${metadata?.name}"} == 1`;
      await until(query, 60, async () => {
        const response = await fetch(`${prometheus}/api/v1/query?${new URLSearchParams({ query })}`);
        return ((await response.json()) as { data: { result: unknown[] } }).data.result[0];
      });
    }
  });

  it('the served model accepts another pod once it sends the token of the Secret', async () => {
    const body = (await image()).toString('base64');
    const predict = (token: string) =>
      fetchOutside(`http://tiny-serve.${namespace}/predict`, { authorization: `Bearer ${token}` }, body);
    assert.equal((await predict('')).status, 401);
    await kubectl('create', 'secret', 'generic', 'tiny-serve', '-n', namespace, '--from-literal=token=letmein');
    const accepted = await until('the token', 180, async () => {
      const response = await predict('letmein');
      return response.status === 401 ? undefined : response;
    });
    assert.match(accepted.text, /^{"label":/);
    assert.equal((await predict('another')).status, 401);
    await requireOnlyMetrics(`http://tiny-serve.${namespace}`);
  });

  it("deleting a job's results deletes its features, once no other stored job has used them", async () => {
    const volume = await kubectl('get', 'pvc/thaw', '-n', namespace, '-o', 'jsonpath={.spec.volumeName}');
    const features = path.join(state, 'volumes', volume, workspaceCache, featureFolder);
    const packs = async () =>
      (await readdir(features, { recursive: true })).filter((at) => isPackName(path.basename(at)));
    await kubectl('delete', 'ftj/tiny', 'ftj/endless', 'deploy/tiny-serve', '-n', namespace, '--cascade=foreground');
    await thaw('results', 'tiny', '--delete');
    assert.notDeepEqual(await packs(), []);
    await thaw('results', 'endless', '--delete');
    assert.deepEqual(await packs(), []);
  });
});

/** Tries every port on which the pod listens, on any of its addresses, from the other namespace. */
async function verdicts({ metadata, status }: V1Pod): Promise<Record<string, string>> {
  const { name = '', namespace: at = '' } = metadata ?? {};
  const sockets = await kubectl('exec', name, '-n', at, '--', 'sh', '-c', 'cat /proc/net/tcp*');
  // The columns are the local address, the remote address and the state, of which 0A is LISTEN.
  const listening = [...sockets.matchAll(/:([0-9A-F]{4}) 0+:0000 0A /g)].map(([, port]) => `${Number(`0x${port}`)}`);
  assert.notEqual(listening.length, 0);
  const client = await readFile(path.join(import.meta.dirname, 'outside-client.ts'), 'utf8');
  const outcomes = await runOutside<Outcome[]>(client, status?.podIP ?? '', ...listening);
  return Object.fromEntries(outcomes.map((outcome, index) => [listening[index], verdictOf(outcome)]));
}

/** Returns the replies in full, unless they are a refusal or come from a plain HTTP server. */
function verdictOf(outcome: Outcome): string {
  if (typeof outcome === 'string') return outcome;
  const { http, nats, tls } = outcome;
  const tlsAlert = '\x15\x03';
  if (tls === '' && [http, nats].every((reply) => reply === '' || reply.startsWith(tlsAlert))) return 'refused';
  const [, status] = /^HTTP\/1\.1 (\d+)/.exec(http) ?? [];
  return status !== undefined && tls === '' ? `HTTP ${status}` : JSON.stringify(outcome);
}

async function requireOnlyMetrics(server: string): Promise<void> {
  assert.deepEqual(await fetchOutside(`${server}/healthz`), { status: 200, text: 'ok\n' });
  const { text } = await fetchOutside(`${server}/metrics`);
  assert.match(text, /^thaw_/m);
  assert.doesNotMatch(text, new RegExp(`\\b(${tinyClasses.join('|')})\\b|\\.png`));
}

/** Sends a GET request from the other namespace, or a POST request if there is a body. */
function fetchOutside(url: string, headers = {}, base64Body = ''): Promise<{ status: number; text: string }> {
  const script = `
    const [url, headers, body] = process.argv.slice(1);
    const post = body && { method: 'POST', body: Buffer.from(body, 'base64') };
    const response = await fetch(url, { headers: JSON.parse(headers), ...post });
    console.log(JSON.stringify({ status: response.status, text: await response.text() }));`;
  return runOutside(script, url, JSON.stringify(headers), base64Body);
}

/** Runs a script in the other namespace's pod, and parses its output. */
async function runOutside<T>(script: string, ...args: readonly string[]): Promise<T> {
  const node = ['node', '--input-type=module-typescript', '--eval', script];
  return JSON.parse(await kubectl('exec', 'client', '-n', outside, '--', ...node, ...args)) as T;
}

/** Runs `kubectl port-forward` until the test ends, and returns the local URL. */
async function forward(context: TestContext, at: string, target: string, port: number): Promise<string> {
  const args = ['port-forward', '-n', at, target, `:${port}`];
  const child = spawn('kubectl', args, { env: clusterEnvironment, stdio: ['ignore', 'pipe', 'inherit'] });
  context.after(() => child.kill());
  return new Promise((resolve, reject) => {
    createInterface({ input: child.stdout }).once('line', (line) => resolve(`http://${/127\S+/.exec(line)}`));
    child.once('close', () => reject(new Error(`kubectl ${args.join(' ')} exited`)));
  });
}
