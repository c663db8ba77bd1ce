// Fixtures for the manual's Kubernetes commands: a registry, job files, and a checkout's deploy/ folder.

import { copyFile, mkdir, symlink, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { exampleModelSource } from '@thaw/fetching/packages/shipped.ts';
import { parse, stringify } from 'yaml';
import { repositoryRoot } from '../../../packages/setup/locations.mjs';
import { writeFiles } from '../fixtures/temporary-folder.ts';
import { writeTinyModel } from '../fixtures/tiny-model.ts';
import { aJob, headFor, photos } from './folders.ts';
import { fetchFor } from './large-scenes.ts';
import type { Terminal } from './terminal.ts';

const inCheckout = (name: string): string => path.join(repositoryRoot, name);

export async function cluster(terminal: Terminal): Promise<void> {
  await examples(terminal);
  await ownOverlays(terminal);
  await registry(terminal);
  await writeFile(
    path.join(terminal.folder, 'monitors.yaml'),
    ['PodMonitor', 'PrometheusRule'].map(aKind).join('---\n'),
  );
}

/** Writes `photos`, the digits example, and a sweep with two tiny trials in place of the example sweep. */
async function examples(terminal: Terminal): Promise<void> {
  const { folder } = terminal;
  await fetchFor(terminal, [exampleModelSource]);
  await photos(terminal);
  await writeTinyModel(path.join(folder, 'model'));
  const trainers = { resources: { requests: { cpu: '100m' } } };
  const tiny = aJob('tiny', { data: { source: 'file:photos', shards: 4 }, train: headFor(2), trainers });
  const sweep = {
    apiVersion: 'thaw.dev/v1alpha1',
    kind: 'FineTuneSweep',
    metadata: { name: 'digits-sweep' },
    spec: { parameters: { 'train.seed': { values: [1, 2] } }, job: parse(tiny).spec },
  };
  await writeFiles(folder, { 'tiny.yaml': tiny, 'examples/digits-sweep.yaml': stringify(sweep) });
  await copyFile(inCheckout('examples/digits.yaml'), path.join(folder, 'examples', 'digits.yaml'));
}

/** Links `deploy`. A bind mount redirects new overlays to a copy that only this terminal sees. */
async function ownOverlays(terminal: Terminal): Promise<void> {
  await symlink(inCheckout('deploy'), path.join(terminal.folder, 'deploy'));
  await terminal.run('cp -r deploy/k8s/overlays ~/overlays && mount --bind ~/overlays deploy/k8s/overlays');
}

/** Starts registry.example.com over plain HTTP, and substitutes test/cluster/base for the Node.js base image. */
async function registry(terminal: Terminal): Promise<void> {
  const { home } = terminal;
  const base = (await terminal.run(inCheckout('test/cluster/base'))).trim();
  await mkdir(path.join(home, 'registry'));
  await writeFiles(home, {
    'registry.yml': stringify({
      version: 0.1,
      log: { level: 'error', accesslog: { disabled: true } },
      http: { addr: '127.0.0.1:80' },
      storage: { filesystem: { rootdirectory: path.join(home, 'registry') } },
    }),
    '.config/containers/registries.conf': [
      '[[registry]]\nlocation = "registry.example.com"\ninsecure = true',
      `[aliases]\nnode = "${base.split(':')[0]}"\n`,
    ].join('\n'),
  });
  await terminal.run(`buildah tag ${base} ${base.split(':')[0]}:22-bookworm-slim`);
  await terminal.type('docker-registry serve ~/registry.yml');
  await terminal.run('curl --retry 20 --retry-delay 1 --retry-all-errors http://registry.example.com/v2/');
}

/** Returns a schemaless CRD for one of the Prometheus Operator's kinds. */
function aKind(kind: string): string {
  const [group, plural] = ['monitoring.coreos.com', `${kind.toLowerCase()}s`];
  const schema = { openAPIV3Schema: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true } };
  const versions = [{ name: 'v1', served: true, storage: true, schema }];
  return stringify({
    apiVersion: 'apiextensions.k8s.io/v1',
    kind: 'CustomResourceDefinition',
    metadata: { name: `${plural}.${group}` },
    spec: { group, scope: 'Namespaced', names: { kind, plural }, versions },
  });
}
