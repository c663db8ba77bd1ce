// The two ways to install an operator, each with commands as people type them.

import { execFile } from 'node:child_process';
import { mkdir, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { promisify } from 'node:util';
import { repositoryRoot } from '../../../../packages/setup/locations.mjs';
import { clusterEnvironment } from '../../kubectl.ts';

export interface Chosen {
  readonly image: string;
  readonly workspaceSize: string;
}

export interface Way {
  install(namespace: string, chosen: Chosen): Promise<void>;
  uninstall(namespace: string): Promise<void>;
}

const run = promisify(execFile);
const trainerImage = 'localhost/thaw-trainer:dev';

/** `env` can select another user, for example. */
export async function thaw(args: readonly string[], env: NodeJS.ProcessEnv = clusterEnvironment): Promise<string> {
  return (await run(path.join(repositoryRoot, 'thaw'), [...args], { env })).stdout;
}

/** Creates an overlay with images and settings for a folder of deploy/k8s. Returns the overlay's folder. */
export async function overlay(folder: string, over: string, { image, workspaceSize }: Chosen): Promise<string> {
  const [newName = '', newTag = ''] = image.split(/:(?=[^:]*$)/);
  const data = { image, trainerImage, workspaceSize };
  const patch = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'thaw-operator' }, data };
  await mkdir(folder, { recursive: true });
  const text = JSON.stringify({
    resources: [path.relative(folder, path.join(repositoryRoot, 'deploy', 'k8s', over))],
    images: [{ name: 'thaw', newName, newTag }],
    patches: [{ patch: JSON.stringify(patch) }],
  });
  await writeFile(path.join(folder, 'kustomization.yaml'), text);
  return folder;
}

export function byThaw(folder: string): Way {
  const place = path.join(folder, 'by-thaw');
  return {
    async install(namespace, chosen) {
      await thaw(['k8s', 'install', '--overlay', await overlay(place, 'base', chosen), '-n', namespace]);
    },
    async uninstall(namespace) {
      await thaw(['k8s', 'uninstall', '--overlay', place, '-n', namespace]);
    },
  };
}

/** Needs `helm` on PATH. The CRD is already installed, and other releases may depend on it. */
export function byHelm(): Way {
  const helm = (...args: readonly string[]): Promise<unknown> => run('helm', [...args], { env: clusterEnvironment });
  const chart = path.join(repositoryRoot, 'deploy', 'helm', 'thaw');
  return {
    async install(namespace, { image, workspaceSize }) {
      const values = { image, trainerImage, cluster: false, 'workspace.size': workspaceSize };
      const set = Object.entries(values).map(([name, value]) => `${name}=${value}`);
      await helm('upgrade', '--install', 'thaw', chart, '-n', namespace, '--wait', '--timeout=60s', `--set=${set}`);
    },
    async uninstall(namespace) {
      await helm('uninstall', 'thaw', '-n', namespace, '--wait');
    },
  };
}
