// Evaluates the dashboards' queries with promtool, on the series of situations that are hard to produce with a real job.

import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import path from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import { promisify } from 'node:util';
import { operations } from '@thaw/results/outlook.ts';
import { temporaryFolder, writeFiles } from '../support/fixtures/temporary-folder.ts';
import { skipWithoutPrometheus } from '../support/prometheus.ts';
import { allPanels, filled, firstScreen, readDashboard } from './dashboard-data.ts';

const boards = await Promise.all(['job', 'fleet', 'internals', 'sweep'].map(readDashboard));
const job = await readDashboard('job');

it('every stacked panel starts its axis at 0', () => {
  const stacked = boards.flatMap(allPanels).filter(({ fieldConfig }) => fieldConfig?.defaults?.custom?.stacking);
  assert.ok(stacked.length >= 5);
  for (const { title, fieldConfig } of stacked) assert.equal(fieldConfig?.defaults?.min, 0, title);
});

it('stat panels use instant queries, so that they never show stale values', () => {
  for (const { type, title, targets = [] } of boards.flatMap(allPanels)) {
    if (type === 'stat') assert.ok(targets.length > 0 && targets.every(({ instant }) => instant), title);
  }
});

it('every dashboard preselects the default data source', () => {
  for (const { title, templating } of boards) {
    const { current } = templating.list.find(({ name }) => name === 'datasource') ?? {};
    assert.deepEqual(current, { text: 'default', value: 'default' }, title);
  }
});

it("the job dashboard's top row has the six summary panels in the expected order", () => {
  const topRow = firstScreen(job).filter(({ gridPos }) => gridPos?.y === 1);
  assert.deepEqual(
    topRow.map(({ title }) => title),
    ['State', 'Progress', 'Samples', 'Estimated time left', 'Bottleneck', 'Saved with 2× replicas'],
  );
});

/** promtool's values by series, one for each minute. */
type Input = Readonly<Record<string, string>>;
type Expectation = readonly [query: string, samples: readonly { readonly labels: string; readonly value: number }[]];

/** Throws promtool's report unless each query has its samples in the tenth minute. */
async function evaluate(context: TestContext, input: Input, expectations: readonly Expectation[]): Promise<void> {
  const variables = { namespace: 'n', job: 'a', __rate_interval: '4m' };
  const look = { server: '', from: 0, to: 3600, variables };
  const test = {
    interval: '1m',
    input_series: Object.entries(input).map(([series, values]) => ({ series, values })),
    promql_expr_test: expectations.map(([query, samples]) => ({
      expr: filled(query, look),
      eval_time: '10m',
      exp_samples: samples,
    })),
  };
  const folder = await temporaryFolder(context);
  await writeFiles(folder, { 'test.yaml': JSON.stringify({ tests: [test] }) });
  await promisify(execFile)('promtool', ['test', 'rules', path.join(folder, 'test.yaml')]);
}

const coordinator = (metric: string, labels = 'pod="p"'): string =>
  `thaw_coordinator_${metric}{namespace="n", finetunejob="a", ${labels}}`;
const operation = (name: string): string => coordinator('operation_info', `operation="${name}"`);
const operator = (state: string): string =>
  `thaw_operator_job_info{namespace="thaw-system", finetunejob_namespace="n", finetunejob="a", state="${state}"}`;

const untilThirdMinute: Input = {
  [operation('Training')]: '1x3 stale',
  [coordinator('progress_ratio')]: '0.1 0.2 0.3 0.4 stale',
  [coordinator('remaining_seconds')]: '600x3 stale',
};

const situations: Readonly<Record<string, readonly [Input, shows: Readonly<Record<string, number | string>>]>> = {
  'a queued job': [
    { [operator('Queued')]: '1x10' },
    { State: 'Queued', Progress: 'Unknown', 'Estimated time left': 'Not running', 'Trainers ready': 0 },
  ],
  'a job that is indexing': [
    {
      [operator('Preparing')]: '1x10',
      [operation('Indexing')]: '1x10',
      [coordinator('progress_ratio')]: '0x10',
      [coordinator('bottleneck_info', 'resource="bucket"')]: '1x10',
      [coordinator('samples_done', 'action="listed"')]: '0+100x10',
    },
    { State: 'Indexing', Progress: 0, Samples: 1000, 'Estimated time left': 'Estimating', Bottleneck: 'Bucket' },
  ],
  'a job that waits for its bucket': [{ [operation('WaitingForBucket')]: '1x10' }, { State: 'Waiting for bucket' }],
  'a job whose coordinator restarts': [
    { ...untilThirdMinute, [operator('Unreachable')]: '_x4 1x6', [operation('Indexing')]: '_x5 1x5' },
    { State: 'Indexing', Progress: 0.4, 'Saved with 2× replicas': 'Estimating' },
  ],
  'a restarting job with the name of an earlier one': [
    { ...untilThirdMinute, [coordinator('progress_ratio', 'pod="q"')]: '_x5 0 0.1 0.2 stale' },
    { Progress: 0.2 },
  ],
  'a complete job': [
    { ...untilThirdMinute, [operator('Complete')]: '_x4 1x6' },
    { State: 'Succeeded', Progress: 1, 'Estimated time left': 0, Bottleneck: 'Not running' },
  ],
  'a deleted job': [
    { ...untilThirdMinute, [operator('Training')]: '1x3 stale' },
    { State: 'Not reporting', Progress: 0.4, 'Estimated time left': 'Not running' },
  ],
};

/** The first query of a panel must have this value, or the value that the panel shows as this text. */
function shows([title, shown]: readonly [string, number | string]): Expectation {
  const panel = firstScreen(job).find((one) => one.title === title);
  const mapped = Object.entries(panel?.fieldConfig?.defaults?.mappings?.[0]?.options ?? {});
  const value = typeof shown === 'number' ? shown : Number(mapped.find(([, { text }]) => text === shown)?.[0]);
  return [`sum(${panel?.targets?.[0]?.expr})`, [{ labels: '{}', value }]];
}

describe('the job dashboard', { skip: skipWithoutPrometheus() }, () => {
  const oneSeriesEach = firstScreen(job)
    .flatMap(({ targets = [] }) => targets)
    .map(({ expr }): Expectation => [`count(${expr})`, [{ labels: '{}', value: 1 }]]);

  const gain = (number: number, outcome: string): string =>
    coordinator('stage_metric_change', `number="${number}", stage="s", metric="accuracy", outcome="${outcome}"`);
  const gains = firstScreen(job).find(({ title }) => title === 'Gain by stage')?.targets?.[0]?.expr ?? '';

  for (const [name, rest] of [
    ['a running job', 'x7'],
    ['a job that has ended', 'x2 stale'],
  ]) {
    it(`shows each stage's gain once, with its last outcome, for ${name}`, (context) => {
      const input = {
        [coordinator('stages')]: `3x2 3${rest}`,
        [gain(2, 'accepted')]: `0.25x2 0.25${rest}`,
        [gain(3, 'training')]: '-0.75x2 stale',
        [gain(3, 'rolled back')]: `_x3 -0.5${rest}`,
      };
      const expected = [
        { labels: '{name="2 s: accuracy (accepted)"}', value: 0.25 },
        { labels: '{name="3 s: accuracy (rolled back)"}', value: -0.5 },
      ];
      return evaluate(context, input, [[gains, expected]]);
    });
  }

  it('draws the smoothed training loss if the job has one', (context) => {
    const input = {
      [coordinator('stage_info', 'stage="lora"')]: '1x10',
      [coordinator('metric', 'set="train", metric="loss"')]: '2x10',
      [coordinator('metric', 'set="smoothed", metric="loss"')]: '1.5x10',
    };
    const loss = firstScreen(job).find(({ type }) => type === 'timeseries')?.targets?.[0]?.expr ?? '';
    return evaluate(context, input, [[loss, [{ labels: '{stage="lora"}', value: 1.5 }]]]);
  });

  it('marks the 30 seconds after each restart of a stage', (context) => {
    const restarts = (stage: string): string => coordinator('stage_restarts', `stage="${stage}"`);
    const input = { [restarts('old')]: '1x10', [restarts('first')]: '_x10 1', [restarts('second')]: '1x9 2' };
    const { expr } = Object(job).annotations.list.find(({ name }: { name: string }) => name === 'Stage restarted');
    const marked = [
      { labels: '{stage="first"}', value: 1 },
      { labels: '{stage="second"}', value: 2 },
    ];
    return evaluate(context, input, [[`max by (stage) (${expr})`, marked]]);
  });

  it('draws the training loss by stage, and the main metric of both validations', (context) => {
    const metric = (set: string, name: string): string => coordinator('metric', `set="${set}", metric="${name}"`);
    const input = {
      [coordinator('stage_info', 'stage="lora"')]: '1x10',
      [metric('smoothed', 'loss')]: '2x10',
      [metric('train', 'accuracy')]: '1x10',
      [metric('validation', 'accuracy')]: '0.5x10',
      [metric('subset', 'accuracy')]: '0.75x10',
      [metric('subset', 'loss')]: '3x10',
    };
    const [loss = '', validation = ''] = firstScreen(job).flatMap(({ type, targets }) =>
      type === 'timeseries' ? [targets?.[0]?.expr] : [],
    );
    return evaluate(context, input, [
      [loss, [{ labels: '{stage="lora"}', value: 2 }]],
      [
        validation,
        [
          { labels: '{name="validation accuracy"}', value: 0.5 },
          { labels: '{name="subset accuracy"}', value: 0.75 },
        ],
      ],
    ]);
  });

  it('hides the gains of an earlier job with the same name', (context) => {
    const input = { [gain(2, 'accepted')]: '0.25x2 stale', [coordinator('stages')]: '_x5 2x5' };
    return evaluate(context, input, [shows(['Gain by stage', 'None'])]);
  });

  for (const name of operations) {
    it(`fills every top panel even if a job has reported nothing but its current activity (${name})`, (context) =>
      evaluate(context, { [operation(name)]: '1x10' }, oneSeriesEach));
  }

  for (const [name, [input, expected]] of Object.entries(situations)) {
    it(`lists ${name} in its job selector, and has data in every initially visible panel`, (context) => {
      const options = (variable: string): string =>
        /^query_result\((.+)\)$/.exec(job.templating.list.find((one) => one.name === variable)?.query ?? '')?.[1] ?? '';
      return evaluate(context, input, [
        ...oneSeriesEach,
        ...Object.entries(expected).map(shows),
        [`group by (namespace) (${options('namespace')})`, [{ labels: '{namespace="n"}', value: 1 }]],
        [`group by (finetunejob) (${options('job')})`, [{ labels: '{finetunejob="a"}', value: 1 }]],
      ]);
    });
  }
});
