import assert from 'node:assert/strict';
import { readdir, readFile } from 'node:fs/promises';
import path from 'node:path';
import { test } from 'node:test';
import { parseAllDocuments } from 'yaml';
import { repositoryRoot } from '../../packages/setup/locations.mjs';
import { helmChart } from './helm-chart.ts';

interface Named {
  readonly kind: string;
  readonly metadata: { readonly name: string };
}

/** Reads what identifies each document in a text, without the chart's expressions. */
function idsIn(text: string): string[] {
  const plain = text.replace(/^ *\{\{-.*\}\}\n/gm, '').replace(/\{\{.*?\}\}/g, 'x');
  return parseAllDocuments(plain).map((document) => {
    assert.deepEqual(document.errors, []);
    const { kind, metadata } = document.toJS() as Named;
    return `${kind} ${kind === 'ClusterRoleBinding' ? 'x' : metadata.name}`;
  });
}

test('the Helm chart contains every object of the kustomize manifests', async () => {
  const chart = new Map(await helmChart(repositoryRoot));
  const templates = [...chart].filter(([name]) => name.endsWith('.yaml') && name.includes('/templates/'));
  const inChart = new Set(templates.flatMap(([, text]) => idsIn(text)));
  const folder = path.join(repositoryRoot, 'deploy', 'k8s');
  for (const part of ['cluster', 'operator']) {
    for (const name of await readdir(path.join(folder, part))) {
      if (name === 'kustomization.yaml') continue;
      const missing = idsIn(await readFile(path.join(folder, part, name), 'utf8')).filter((id) => !inChart.has(id));
      assert.deepEqual(missing, [], name);
    }
  }
  assert.ok(inChart.has('ConfigMap thaw-operator') && inChart.has('ClusterRoleBinding x'), [...inChart].join());
});

test('the Helm chart has no leftover placeholder, and every referenced value has a default', async () => {
  const chart = new Map(await helmChart(repositoryRoot));
  const values = parseAllDocuments(chart.get('deploy/helm/thaw/values.yaml') ?? '')[0];
  for (const [name, text] of chart) {
    assert.doesNotMatch(text, /[«»]|undefined/, name);
    for (const [, value = ''] of text.matchAll(/\.Values\.([\w.]+)/g))
      assert.ok(values?.hasIn(value.split('.')), value);
  }
});
