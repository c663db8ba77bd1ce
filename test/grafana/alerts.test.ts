import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { readFile } from 'node:fs/promises';
import path from 'node:path';
import { it } from 'node:test';
import { promisify } from 'node:util';
import { createRegistry } from '@thaw/common/metrics/metrics-server.ts';
import { parse } from 'yaml';
import { repositoryRoot } from '../../packages/setup/locations.mjs';
import { skipWithoutPrometheus } from '../support/prometheus.ts';
import { servedMetrics } from './served-metrics.ts';

const run = promisify(execFile);
const read = (name: string): Promise<string> => readFile(path.join(repositoryRoot, name), 'utf8');

it('Prometheus alerts fire for their simulated faults and stay silent for a healthy job', {
  skip: skipWithoutPrometheus(),
}, async () => {
  await run('promtool', ['test', 'rules', path.join(repositoryRoot, 'grafana', 'alerts.test.yaml')]);
});

it('every alert links to an existing section of the runbook', async () => {
  const { groups } = parse(await read('grafana/alerts.yaml')) as {
    readonly groups: readonly {
      readonly rules: readonly { readonly annotations?: { readonly runbook_url: string } }[];
    }[];
  };
  const named = groups.flatMap(({ rules }) => rules.flatMap(({ annotations }) => annotations?.runbook_url ?? []));
  const chapters = [...(await read('docs/runbook.md')).matchAll(/^## (.*)$/gm)].map(
    ([, title = '']) =>
      `docs/runbook.md#${title
        .toLowerCase()
        .replaceAll(/[^\w -]/g, '')
        .replaceAll(' ', '-')}`,
  );
  assert.ok(named.length > 5);
  assert.deepEqual(
    named.filter((url) => !chapters.includes(url)),
    [],
  );
});

it('every Prometheus metric of earlier releases is still exported, with the same name and labels', async () => {
  const released = (await read('test/grafana/released-metrics.txt')).trim().split('\n');
  const served = new Set(servedMetrics());
  assert.ok(released.length > 90);
  assert.deepEqual(
    released.filter((line) => !served.has(line)),
    [],
  );
});

it('dashboards and alerts query only metrics that are exported', async () => {
  const own = servedMetrics().map((line) => line.split(' ')[0] ?? '');
  const common = (await createRegistry().getMetricsAsJSON()).map(({ name }) => name);
  const known = new Set([...own, ...common]);
  const files = ['job.json', 'fleet.json', 'internals.json', 'sweep.json', 'alerts.yaml'].map((name) =>
    read(`grafana/${name}`),
  );
  const asked = (await Promise.all(files)).flatMap(
    (text) => text.match(/\b(thaw|process|nodejs)_[a-z_]+[a-z]\b/g) ?? [],
  );
  assert.ok(asked.length > 50);
  const unknown = asked.filter((name) => !known.has(name) && !known.has(name.replace(/_(sum|count|bucket)$/, '')));
  assert.deepEqual([...new Set(unknown)], []);
});
