// Runs the manual's Kubernetes commands verbatim, in a shell in the test node's network namespace.

import { copyFile, mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { it } from 'node:test';
import { networkOf } from '../e2e/chaos/network.ts';
import { clusterScene } from '../support/manual/cluster-scene.ts';
import { play } from '../support/manual/play.ts';
import { clusterEnvironment, kubectl, nodeProcess } from './kubectl.ts';

const namespace = 'test-manual';
const lostNode = 'lost';

it(clusterScene.name, async (context) => {
  const folder = await mkdtemp(path.join(tmpdir(), 'thaw-manual-'));
  const kubeconfig = path.join(folder, 'kubeconfig');
  context.after(async () => {
    await kubectl('delete', 'namespace', namespace, 'team', 'team-a', 'team-b', '--wait=false', '--ignore-not-found');
    await kubectl('delete', 'node', lostNode, '--ignore-not-found');
    await rm(folder, { recursive: true });
  });
  await copyFile(clusterEnvironment.KUBECONFIG as string, kubeconfig);
  await kubectl('--kubeconfig', kubeconfig, 'config', 'set-context', '--current', '--namespace', namespace);
  await kubectl('create', 'namespace', namespace);
  const env = { PATH: clusterEnvironment.PATH, KUBECONFIG: kubeconfig, NODE: lostNode };
  await play(context, clusterScene, { network: networkOf(nodeProcess()), env });
});
