// Runs the commands of the video guide verbatim, against a real S3 server.

import { copyFile, mkdir } from 'node:fs/promises';
import path from 'node:path';
import { it } from 'node:test';
import { repositoryRoot } from '../../packages/setup/locations.mjs';
import { networkOf } from '../e2e/chaos/network.ts';
import { temporaryFolder } from '../support/fixtures/temporary-folder.ts';
import { play } from '../support/manual/play.ts';
import { videoScene, writeBucketVideos } from '../support/manual/video-scene.ts';
import { runThaw } from '../support/thaw-process.ts';
import { clusterEnvironment, kubectl, nodeProcess } from './kubectl.ts';
import { startSeaweed } from './seaweed.ts';

const namespace = 'test-videos';

it(videoScene.name, { timeout: 1_200_000 }, async (context) => {
  const folder = await temporaryFolder(context);
  const inFolder = (name: string): string => path.join(folder, name);
  const overlay = path.join(repositoryRoot, 'deploy', 'k8s', 'overlays', 'dev');
  await runThaw(['k8s', 'install', '--overlay', overlay], { cwd: folder, env: clusterEnvironment });
  await writeBucketVideos(inFolder('videos'));
  await mkdir(inFolder('server'));
  const s3 = await startSeaweed(inFolder('server'), inFolder('videos'), '');
  const kubeconfig = inFolder('kubeconfig');
  await copyFile(clusterEnvironment.KUBECONFIG as string, kubeconfig);
  await kubectl('--kubeconfig', kubeconfig, 'config', 'set-context', '--current', '--namespace', namespace);
  await kubectl('create', 'namespace', namespace);
  context.after(() => kubectl('delete', 'namespace', namespace, '--wait=false', '--ignore-not-found'));
  const env = { ...s3, PATH: clusterEnvironment.PATH, KUBECONFIG: kubeconfig };
  await play(context, videoScene, { network: networkOf(nodeProcess()), env });
});
