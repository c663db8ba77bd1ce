// The dashboards' files against Grafana's own schema, as the package @grafana/schema has it: TypeScript types that are
// generated from Grafana's CUE files. The compiler is the validator, and refuses unknown fields too.

import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { readdir, readFile, symlink } from 'node:fs/promises';
import path from 'node:path';
import { it, type TestContext } from 'node:test';
import { promisify } from 'node:util';
import { repositoryRoot } from '../../packages/setup/locations.mjs';
import { temporaryFolder, writeFiles } from '../support/fixtures/temporary-folder.ts';
import { allPanels, type Dashboard } from './dashboard-data.ts';

const read = (name: string): Promise<string> => readFile(path.join(repositoryRoot, name), 'utf8');
const names = (await readdir(path.join(repositoryRoot, 'grafana'))).filter((name) => name.endsWith('.json'));
const files = Object.fromEntries(await Promise.all(names.map(async (name) => [name, await read(`grafana/${name}`)])));

/** The schema leaves the options of a panel to its plugin, and the fields of a query to its data source. */
const schema = `
import type * as grafana from '@grafana/schema';
import type { dataquery } from '@grafana/grafana-foundation-sdk/prometheus';
import type * as stat from '@grafana/schema/dist/esm/raw/composable/stat/panelcfg/x/StatPanelCfg_types.gen';
import type * as table from '@grafana/schema/dist/esm/raw/composable/table/panelcfg/x/TablePanelCfg_types.gen';
import type * as series from '@grafana/schema/dist/esm/raw/composable/timeseries/panelcfg/x/TimeSeriesPanelCfg_types.gen';

// JSON has the values of enums.
type Json<T> = unknown extends T ? T : T extends string ? \`\${T}\` : T extends object ? { [K in keyof T]: Json<T[K]> } : T;
type Panel<Type, Options, Custom> = Omit<grafana.Panel, 'type' | 'options' | 'fieldConfig' | 'targets'> & {
  type: Type;
  options?: Options;
  targets: Omit<dataquery, '_implementsDataqueryVariant'>[];
  fieldConfig: Omit<grafana.FieldConfigSource, 'defaults'> & { defaults: Omit<grafana.FieldConfig, 'custom'> & { custom?: Custom } };
};
type Mark = grafana.AnnotationQuery & { expr: string; step: string; titleFormat: string; textFormat: string };
export type Dashboard = Json<Omit<grafana.Dashboard, 'panels' | 'annotations'> & {
  annotations: { list?: Mark[] };
  panels: (
    | grafana.RowPanel
    | Panel<'stat', stat.Options, never>
    | Panel<'table', table.Options, table.FieldConfig>
    | Panel<'timeseries', series.Options, series.FieldConfig>
  )[];
}>;
`;

/** Returns the compiler's errors, one per line, each starting with the dashboard's name. */
async function faultsOf(context: TestContext, texts: Readonly<Record<string, string>>): Promise<string> {
  const folder = await temporaryFolder(context);
  const modules = path.join(repositoryRoot, 'node_modules');
  await symlink(modules, path.join(folder, 'node_modules'));
  const compilerOptions = { strict: true, noEmit: true, skipLibCheck: true, module: 'preserve', types: [] };
  const sources = Object.entries(texts).map(([name, text]) => [
    `${name}.ts`,
    `export const board: import('./schema').Dashboard = ${text}`,
  ]);
  const settings = { 'schema.ts': schema, 'tsconfig.json': JSON.stringify({ compilerOptions }) };
  await writeFiles(folder, { ...settings, ...Object.fromEntries(sources) });
  const compiler = path.join(modules, 'typescript', 'bin', 'tsc');
  return promisify(execFile)(process.execPath, [compiler, '--pretty', 'false'], { cwd: folder }).then(
    () => '',
    (error: Error & { readonly stdout?: string }) => error.stdout || error.message,
  );
}

it("the dashboards conform to Grafana's schema", async (context) => {
  assert.equal(names.length, 4);
  assert.equal(await faultsOf(context, files), '');
});

it("Grafana's schema rejects a dashboard with unknown, missing or invalid fields", async (context) => {
  const spoiled = {
    unknownField: ['"graphTooltip"', '"graphToolTip"'],
    missingField: ['"schemaVersion": 41,', ''],
    textForNumber: ['"w": 24', '"w": "24"'],
    unknownPanel: ['"type": "stat"', '"type": "singlestat"'],
    optionOfStat: ['"value_and_name"', '"valueAndName"'],
    optionOfCurves: ['"placement": "bottom"', '"placement": "below"'],
    fieldOfCurves: ['"showPoints"', '"showPoint"'],
    fieldOfQuery: ['"legendFormat"', '"legend"'],
  };
  const texts = Object.entries(spoiled).map(([name, [from, to]]) => [name, files['job.json'].replace(from, to)]);
  const faults = await faultsOf(context, Object.fromEntries(texts));
  assert.deepEqual(new Set(faults.match(/^\w+(?=\.ts\()/gm)), new Set(Object.keys(spoiled)));
});

it('the schema version matches the Grafana version that the monitoring component installs', async () => {
  const { version } = JSON.parse(await read('node_modules/@grafana/schema/package.json'));
  const objects = await read('deploy/k8s/components/monitoring/grafana.yaml');
  // Patch releases of Grafana fix security holes, and keep the schema.
  const minorRelease = (release = ''): string => release.split('.').slice(0, 2).join('.');
  assert.equal(minorRelease(/image: grafana\/grafana:(.*)/.exec(objects)?.[1]), minorRelease(version));
});

it('panel IDs are unique within a dashboard, and query IDs within a panel', () => {
  for (const name of names) {
    const panels = allPanels(JSON.parse(files[name]) as Dashboard);
    assert.equal(new Set(panels.map(({ id }) => id)).size, panels.length, name);
    for (const { title, targets = [] } of panels) {
      assert.equal(new Set(targets.flatMap(({ refId }) => refId || [])).size, targets.length, `${name}: ${title}`);
    }
  }
});
