// Checks both scrape configurations against the pods and the docs.

import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import path from 'node:path';
import { it } from 'node:test';
import { servingObjects } from '@thaw/cli/cluster/serving-objects.ts';
import { parse } from 'yaml';
import { repositoryRoot } from '../../packages/setup/locations.mjs';

const read = (name: string): Promise<string> => readFile(path.join(repositoryRoot, name), 'utf8');
const component = async (name: string) => parse(await read(`deploy/k8s/components/${name}`));

it('model serving pods are scraped by both the Prometheus Operator and standalone Prometheus', async () => {
  const [deployment] = servingObjects({
    name: 'photos',
    namespace: 'team',
    claim: 'thaw',
    folder: 'jobs/team/photos',
    image: 'thaw-trainer',
    imagePullSecrets: [],
    architecture: null,
    users: 'cluster',
    options: [],
  });
  const { metadata, spec } = JSON.parse(JSON.stringify(deployment)).spec.template;
  const port = spec.containers[0].ports[0].name;
  const { selector, podMetricsEndpoints } = (await component('prometheus-operator/pod-monitor.yaml')).spec;
  assert.deepEqual({ ...metadata.labels, ...selector.matchLabels }, metadata.labels);
  assert.ok(podMetricsEndpoints.some((endpoint: { readonly port: string }) => endpoint.port === port));
  const [keep] = (await component('monitoring/prometheus.yml')).scrape_configs[0].relabel_configs;
  assert.match(port, new RegExp(`^(${keep.regex})$`));
});

it('the `kubectl label` command in the monitoring docs names the actual PodMonitor and PrometheusRule', async () => {
  const objects = await Promise.all(
    ['pod-monitor', 'rules'].map((name) => component(`prometheus-operator/${name}.yaml`)),
  );
  const names = objects.map(({ kind, metadata }) => `${kind.toLowerCase()}/${metadata.name}`);
  assert.ok((await read('docs/monitoring.md')).includes(`label ${names.join(' ')} release=`));
});

it("the ConfigMap with the Grafana dashboards has a fixed name, without Kustomize's hash suffix", async () => {
  const [{ name, options }] = (await component('prometheus-operator/kustomization.yaml')).configMapGenerator;
  assert.deepEqual([name, options.disableNameSuffixHash], ['thaw-dashboards', true]);
});
