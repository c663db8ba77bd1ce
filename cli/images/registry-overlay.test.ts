import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import path from 'node:path';
import { test } from 'node:test';
import { parse } from 'yaml';
import { temporaryFolder } from '../../test/support/fixtures/temporary-folder.ts';
import { writeOverlay } from './registry-overlay.ts';

const digest = (digit: string): string => `sha256:${digit.repeat(64)}`;
const pushed = {
  thaw: { repository: 'localhost:5000/team/thaw', digest: digest('a') },
  'thaw-trainer': { repository: 'localhost:5000/team/thaw-trainer', digest: digest('b') },
};

test('the Kustomize overlay and Helm values get an arm64 node selector for arm64 images', async (context) => {
  const folder = await temporaryFolder(context);
  const file = await writeOverlay(folder, path.join(folder, 'base'), pushed, 'arm64');
  const { patches } = parse(await readFile(file, 'utf8'));
  const nodeSelector = { 'kubernetes.io/arch': 'arm64' };
  assert.deepEqual(parse(patches[1].patch).data, { architecture: 'arm64' });
  assert.deepEqual(parse(patches[2].patch).spec.template.spec, { nodeSelector });
  assert.deepEqual(parse(await readFile(path.join(folder, 'helm-values.yaml'), 'utf8')).nodeSelector, nodeSelector);
});

test('the Kustomize overlay and Helm values pin the operator and job images to their pushed digests', async (context) => {
  const folder = await temporaryFolder(context);
  const file = await writeOverlay(path.join(folder, 'overlays', 'mine'), path.join(folder, 'base'), pushed, 'amd64');
  const { resources, images, patches } = parse(await readFile(file, 'utf8'));
  assert.deepEqual(resources, ['../../base']);
  assert.equal(patches.length, 1, 'the manifests name this architecture already');
  assert.deepEqual(images, [{ name: 'thaw', newName: 'localhost:5000/team/thaw', digest: digest('a') }]);
  const data = {
    image: `localhost:5000/team/thaw@${digest('a')}`,
    trainerImage: `localhost:5000/team/thaw-trainer@${digest('b')}`,
  };
  const metadata = { name: 'thaw-operator' };
  assert.deepEqual(parse(patches[0].patch), { apiVersion: 'v1', kind: 'ConfigMap', metadata, data });
  const values = await readFile(path.join(folder, 'overlays', 'mine', 'helm-values.yaml'), 'utf8');
  assert.deepEqual(parse(values), data, 'the same for Helm');
});
