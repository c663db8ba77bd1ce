// Regenerates all generated files or, with --check, lists the stale ones: the CRDs and job file reference (from the zod
// schema), the command reference, doc tables (from code, examples and benchmark results), protobuf types, WebAssembly
// kernels, dashboards and Prometheus Operator rules. Prints nothing if all files are up to date.

import { mkdir, readFile, rm, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { parse, stringify } from 'yaml';
import { fleetDashboard } from '../grafana/source/fleet.ts';
import { internalsDashboard } from '../grafana/source/internals.ts';
import { jobDashboard } from '../grafana/source/job.ts';
import { dashboardText } from '../grafana/source/panels.ts';
import { sweepDashboard } from '../grafana/source/sweep.ts';
import { repositoryRoot } from '../packages/setup/locations.mjs';
import { commandReference } from './generate/command-reference.ts';
import { docTables } from './generate/doc-tables.ts';
import { helmChart } from './generate/helm-chart.ts';
import { kernelFolders, kernelModules } from './generate/kernels.ts';
import { messageTypes } from './generate/message-types.ts';
import { customResourceYaml } from './generate/schemas/custom-resource.ts';
import { referencePage } from './generate/schemas/reference-page.ts';
import { sweepResourceYaml } from './generate/schemas/sweep-resource.ts';
import { type GeneratedFiles, staleFiles } from './generate/stale-files.ts';

function dashboards(): [string, string][] {
  const all = { job: jobDashboard, fleet: fleetDashboard, internals: internalsDashboard, sweep: sweepDashboard };
  return Object.entries(all).map(([name, board]) => [`grafana/${name}.json`, dashboardText(board)]);
}

/** The alerts as a PrometheusRule for the Prometheus Operator. */
async function prometheusRule(): Promise<string> {
  const spec = parse(await readFile(path.join(repositoryRoot, 'grafana', 'alerts.yaml'), 'utf8')) as object;
  const metadata = { name: 'thaw' };
  const rule = { apiVersion: 'monitoring.coreos.com/v1', kind: 'PrometheusRule', metadata, spec };
  return `# Generated from grafana/alerts.yaml by \`npm run generate\`.\n${stringify(rule)}`;
}

async function generated(): Promise<GeneratedFiles> {
  const definitions = new Map([
    ['deploy/k8s/cluster/finetunejobs.crd.yaml', customResourceYaml()],
    ['deploy/k8s/cluster/finetunesweeps.crd.yaml', sweepResourceYaml()],
  ]);
  return {
    texts: new Map([
      ...definitions,
      ['docs/job-file.md', referencePage()],
      ['docs/commands.md', commandReference()],
      ...(await docTables(repositoryRoot)),
      ...dashboards(),
      ['deploy/k8s/components/prometheus-operator/rules.yaml', await prometheusRule()],
      ...(await helmChart(repositoryRoot, definitions)),
      ...(await messageTypes(repositoryRoot)),
      ...(await kernelModules(repositoryRoot)),
    ]),
    folders: ['deploy/helm', 'proto/gen', ...kernelFolders],
  };
}

async function write(root: string, stale: readonly string[], { texts }: GeneratedFiles): Promise<void> {
  for (const name of stale) {
    const file = path.join(root, name);
    const text = texts.get(name);
    if (text === undefined) {
      await rm(file);
      continue;
    }
    await mkdir(path.dirname(file), { recursive: true });
    await writeFile(file, text);
  }
}

const isCheck = process.argv.includes('--check');
const files = await generated();
const stale = await staleFiles(repositoryRoot, files);
if (isCheck) {
  for (const { name, why } of stale) process.stderr.write(`${name}: ${why}; run \`npm run generate\`\n`);
  if (stale.length > 0) process.exitCode = 1;
} else {
  await write(
    repositoryRoot,
    stale.map(({ name }) => name),
    files,
  );
  for (const { name } of stale) process.stderr.write(`generated ${name}\n`);
}
