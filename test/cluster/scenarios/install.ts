// Installs, upgrades and uninstalls the operator with `thaw k8s` and with Helm, in a namespace with unrelated objects
// and alongside a team's own operator. The cluster's objects must be the same before and after. Needs the
// test/cluster/node cluster, the images from test/cluster/load, and helm on PATH.
// Usage: `node --import tsx test/cluster/scenarios/install.ts`

import assert from 'node:assert/strict';
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import os from 'node:os';
import path from 'node:path';
import { parse, stringify } from 'yaml';
import { apply, clusterEnvironment, kubectl, until } from '../kubectl.ts';
import { smallJob } from '../small-job.ts';
import { differences, inventory } from './install/inventory.ts';
import { byHelm, byThaw, overlay, thaw, type Way } from './install/methods.ts';

const chosen = { image: 'localhost/thaw:dev', workspaceSize: '1Gi' };
const ofCluster = ['--overlay', 'deploy/k8s/cluster'];
const say = (text: string): void => void process.stdout.write(`${text}\n`);

/** Runs as root, which a restricted namespace would refuse. */
const theirs = {
  apiVersion: 'apps/v1',
  kind: 'Deployment',
  metadata: { name: 'theirs' },
  spec: {
    selector: { matchLabels: { app: 'theirs' } },
    template: {
      metadata: { labels: { app: 'theirs' } },
      spec: { terminationGracePeriodSeconds: 0, containers: [{ name: 'one', image: 'localhost/busybox:1' }] },
    },
  },
};

/** Returns the environment of a user who administers only one namespace. */
async function asTeam(folder: string, namespace: string): Promise<NodeJS.ProcessEnv> {
  await kubectl('create', 'rolebinding', 'team', '--clusterrole=admin', '--user=alice', '-n', namespace);
  const config = parse(await readFile(clusterEnvironment.KUBECONFIG as string, 'utf8')) as {
    readonly users: readonly { readonly name: string; readonly user: object }[];
  };
  const users = config.users.map(({ name, user }) => ({ name, user: { ...user, as: 'alice' } }));
  const file = path.join(folder, 'kubeconfig');
  await writeFile(file, stringify({ ...config, users }));
  return { ...clusterEnvironment, KUBECONFIG: file };
}

/** A new job gets the volume from the current settings. */
async function requireClaim(size: string): Promise<void> {
  await apply(await smallJob('digits'), 'shared');
  const found = await until("the job's PVC", 60, async () => {
    const claim = ['pvc', 'thaw', '-n', 'shared', '-o', 'jsonpath={.spec.resources.requests.storage}'];
    return (await kubectl('get', ...claim)) || undefined;
  });
  assert.equal(found, size);
  await kubectl('delete', 'ftj/digits', '-n', 'shared', '--cascade=foreground');
  await kubectl('delete', 'pvc', '--all', '-n', 'shared');
}

async function tryWay(name: string, way: Way): Promise<void> {
  const before = await inventory();
  await way.install('shared', chosen);
  say(`${name}: installed\n  ${differences(before, await inventory()).join('\n  ')}`);
  await kubectl('delete', 'pods', '--selector=app=theirs', '-n', 'shared');
  await kubectl('rollout', 'status', 'deployment/theirs', '-n', 'shared', '--timeout=60s');
  await way.install('shared', { ...chosen, workspaceSize: '2Gi' });
  await requireClaim('2Gi');
  await way.uninstall('shared');
  assert.match(
    differences(before, await inventory()).join(),
    /^\+ Secret \w+\/thaw-operator-key$/,
    'only the operator key must remain',
  );
  await kubectl('delete', 'secret', 'thaw-operator-key', '-n', 'shared');
  say(`${name}: upgraded and uninstalled; the operator key remains, and all other objects are unchanged`);
}

const folder = await mkdtemp(path.join(os.tmpdir(), 'thaw-install-'));
const nothing = await inventory();
try {
  for (const namespace of ['shared', 'team']) await kubectl('create', 'namespace', namespace);
  await apply(theirs, 'shared');
  await thaw(['k8s', 'install', ...ofCluster]);
  const team = await asTeam(folder, 'team');
  const ofTeam = ['--overlay', await overlay(path.join(folder, 'team'), 'overlays/namespaced', chosen), '-n', 'team'];
  await until("the team's permissions", 30, () => thaw(['k8s', 'install', ...ofTeam], team));
  say('a team has installed its own operator without cluster-wide permissions');
  await tryWay('thaw k8s', byThaw(folder));
  await tryWay('helm', byHelm());
  await assert.rejects(thaw(['k8s', 'uninstall', ...ofCluster]), /operator in team .*needs/);
  await thaw(['k8s', 'uninstall', ...ofTeam], team);
  await thaw(['k8s', 'uninstall', ...ofCluster]);
} finally {
  await kubectl('delete', 'namespace', 'shared', 'team', '--ignore-not-found');
  await rm(folder, { recursive: true, force: true });
}
assert.deepEqual(differences(nothing, await inventory()), [], 'the cluster must be unchanged');
say('the cluster is back in its initial state');
