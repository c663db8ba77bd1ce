// The texts on the dashboards' first screens: a real Prometheus answers the queries, and @grafana/data formats them.

import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { readFile } from 'node:fs/promises';
import { createRequire } from 'node:module';
import path from 'node:path';
import { after, before, describe, it } from 'node:test';
import { promisify } from 'node:util';
import { compileFunction } from 'node:vm';
import { temporaryFolder, writeFiles } from '../support/fixtures/temporary-folder.ts';
import { goldenFile } from '../support/golden.ts';
import { installedPackages } from '../support/npm-packages.ts';
import { type Prometheus, runPrometheus, skipWithoutPrometheus } from '../support/prometheus.ts';
import { firstScreen, type Panel, readDashboard, withResults } from './dashboard-data.ts';
import { grafanaDataPackages, panelProcessor } from './panel-data.mjs';

const golden = goldenFile(import.meta.url);
const folder = await temporaryFolder({ after });
const now = Date.UTC(2025, 0, 1) / 1000;

/** The coordinator's metrics of one job for each state that the operator reports. A job is named after its state. */
const jobs: Readonly<Record<string, readonly (readonly [metric: string, value: number, labels?: string])[]>> = {
  Training: [
    ['operation_info', 1, 'operation="Training"'],
    ['bottleneck_info', 1, 'resource="recomputation"'],
    ['progress_ratio', 0.6249],
    ['samples_done', 480, 'action="trained"'],
    ['samples_planned', 800],
    ['remaining_seconds', 5400],
    ['doubling_saved_seconds', 2400],
    ['samples_per_second', 41.27],
    ['features_ratio', 1],
    ['phase', 1],
    ['step', 64],
    ['restore_point_step', 64],
    ['trainers_ready', 4],
    ['trainers_advised', 8],
    ['stage_info', 1, 'stage="lora"'],
    ['stage_metric', 0.7, 'number="1",stage="head",metric="accuracy",outcome="accepted"'],
    ['stage_metric', 0.825, 'number="2",stage="lora",metric="accuracy",outcome="training"'],
    ['stage_metric_change', 0.125, 'number="2",stage="lora",metric="accuracy",outcome="training"'],
  ],
  Evaluating: [
    ['operation_info', 1, 'operation="Testing"'],
    ['bottleneck_info', 1, 'resource="gpu"'],
    ['doubling_saved_seconds', 0],
    ['stage_metric', 0.7, 'number="1",stage="head",metric="mae",outcome="accepted"'],
  ],
  Gathering: [
    ['operation_info', 1, 'operation="WaitingForTrainers"'],
    ['bottleneck_info', 1, 'resource="trainers"'],
    ['progress_ratio', 0],
    ['trainers_ready', 0],
  ],
  Preprocessing: [
    ['operation_info', 1, 'operation="Preprocessing"'],
    ['bottleneck_info', 1, 'resource="decoding"'],
    ['progress_ratio', 0.05],
    ['samples_done', 90_000, 'action="preprocessed"'],
    ['samples_planned', 240_000],
    ['remaining_seconds', 21_600],
    ['samples_per_second', 80],
    ['phase', 0],
    ['trainers_ready', 0],
  ],
  Queued: [],
  Failed: [],
  Complete: [],
};

function recordedSeries(): string {
  const operatorLabels = (job: string): string => `finetunejob_namespace="lab",finetunejob="${job}"`;
  const samples = Object.entries(jobs).flatMap(([state, metrics]) => {
    const job = state.toLowerCase();
    const jobLabels = `namespace="lab",finetunejob="${job}"`;
    return [
      `thaw_operator_job_info{${operatorLabels(job)},state="${state}"} 1`,
      ...metrics.map(
        ([name, value, labels = 'pod="p"']) => `thaw_coordinator_${name}{${jobLabels},${labels}} ${value}`,
      ),
    ];
  });
  samples.push(`thaw_operator_job_result{${operatorLabels('complete')},metric="accuracy"} 0.9`);
  return `${samples.map((sample) => `${sample} ${now}\n`).join('')}# EOF\n`;
}

/** The parts of Grafana's types that this test reads. */
interface DisplayValue {
  readonly title?: string;
  readonly prefix?: string;
  readonly text: string;
  readonly suffix?: string;
}

interface Column {
  readonly values: readonly unknown[];
  readonly config: { readonly displayName: string; readonly custom?: { readonly minWidth?: number } };
  display(value: unknown): DisplayValue;
  getLinks(row: { readonly valueRowIndex: number }): readonly { readonly href: string }[];
}

interface PanelData {
  readonly frames: readonly { readonly fields: readonly Column[] }[];
  readonly values: readonly { readonly display: DisplayValue }[];
}

const textOf = ({ prefix = '', text, suffix = '' }: DisplayValue): string => prefix + text + suffix;

/** Gives the package two browser globals as parameters, because other test files share this process. */
async function loadGrafanaData(): Promise<object> {
  const load = createRequire(await installedPackages(grafanaDataPackages));
  const source = await readFile(load.resolve('@grafana/data'), 'utf8');
  const scope = { exports: {}, require: load, window: {}, navigator: { languages: ['en-US'] } };
  compileFunction(source, Object.keys(scope))(...Object.values(scope));
  return scope.exports;
}

describe('the first screens', { skip: skipWithoutPrometheus() }, () => {
  let prometheus: Prometheus;
  let processPanel: ReturnType<typeof panelProcessor>;

  before(async () => {
    processPanel = panelProcessor(await loadGrafanaData());
    await writeFiles(folder, { 'series.txt': recordedSeries() });
    await promisify(execFile)('promtool', [
      'tsdb',
      'create-blocks-from',
      'openmetrics',
      path.join(folder, 'series.txt'),
      path.join(folder, 'data'),
    ]);
    prometheus = await runPrometheus(folder, {});
  });
  after(() => prometheus?.stop());

  async function dataOf(panel: Panel, job = ''): Promise<PanelData> {
    const variables = { namespace: 'lab', namespaces: 'lab', job };
    return processPanel(await withResults({ server: prometheus.server, from: now - 60, to: now, variables }, panel));
  }

  async function statTexts(dashboard: string, job?: string): Promise<string[]> {
    const stats = firstScreen(await readDashboard(dashboard)).filter(({ type }) => type === 'stat');
    const lines = stats.map(async (panel) => {
      const texts = (await dataOf(panel, job)).values.map(({ display }) => {
        return panel.options?.textMode === 'value_and_name' ? `${display.title} = ${textOf(display)}` : textOf(display);
      });
      return `${panel.title}: ${texts.sort().join('; ')}`;
    });
    return Promise.all(lines);
  }

  async function columnsOf(title: string): Promise<readonly Column[]> {
    const panel = (await readDashboard('fleet')).panels.find((one) => one.title === title);
    return (await dataOf(panel as Panel)).frames[0]?.fields ?? [];
  }

  for (const state of [...Object.keys(jobs), 'Deleted']) {
    it(`show the status of a job in the state ${state}`, async () => {
      golden(state, await statTexts('job', state.toLowerCase()));
    });
  }

  it("list the running jobs with the job dashboard's labels", async () => {
    const columns = await columnsOf('Running jobs');
    const header = columns.map(({ config }) => config.displayName).join(' | ');
    const rows = (columns[0]?.values ?? []).map((_, row) =>
      columns.map(({ display, values }) => textOf(display(values[row]))).join(' | '),
    );
    golden('All jobs', [...(await statTexts('fleet')), header, ...rows.sort()]);
  });

  it('fit every column of the running jobs on a screen of 1,366 pixels', async () => {
    const defaultWidth = 150;
    const marginsAndScrollbars = 80;
    const widths = (await columnsOf('Running jobs')).map(({ config }) => config.custom?.minWidth ?? defaultWidth);
    assert.equal(widths.length, 10);
    assert.ok(widths.reduce((sum, width) => sum + width, marginsAndScrollbars) <= 1366, String(widths));
  });

  for (const [title, job] of [
    ['Running jobs', 'training'],
    ['Waiting jobs', 'queued'],
    ['Failed jobs', 'failed'],
    ['Test metrics', 'complete'],
  ] as const) {
    it(`link from "${title}" to a job's dashboard`, async () => {
      const names = (await columnsOf(title)).find(({ config }) => config.displayName === 'Job');
      const [link] = names?.getLinks({ valueRowIndex: names.values.indexOf(job) }) ?? [];
      assert.match(String(link?.href), new RegExp(`^/d/thaw-job\\?.*&var-namespace=lab&var-job=${job}&`));
    });
  }
});
