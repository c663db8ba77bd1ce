// Runs a job while a real Prometheus scrapes it and evaluates the real alert rules. Afterward, replays the queries of the
// job dashboard's first screen for every second of the run.

import { mkdtemp } from 'node:fs/promises';
import path from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { repositoryRoot } from '../../packages/setup/locations.mjs';
import { ask, firstScreen, type Look, mappedText, readDashboard } from '../../test/grafana/dashboard-data.ts';
import { freePorts } from '../../test/support/free-ports.ts';
import { type Prometheus, runPrometheus } from '../../test/support/prometheus.ts';
import { type Run, type RunOptions, runJob, type Setup } from './scenarios.ts';

/** The first screen at one time. */
export interface Screen {
  /** Seconds since 1970. */
  readonly time: number;
  /** The value of each panel's first query, by title. A mapped value is its text, such as "Estimating". */
  readonly shows: Readonly<Record<string, number | string>>;
  /** The panels with a query that has no data. */
  readonly empty: readonly string[];
  /** The queries of the home dashboard's table of running jobs that have a row for the job. */
  readonly fleetColumns: number;
  readonly firing: readonly string[];
  /** The samples that the trainers have extracted, by their own count. */
  readonly prepared: number;
}

export interface WatchedRun extends Run {
  /** One for each second, from the coordinator's first scrape to the first scrape after the job has succeeded. */
  readonly screens: readonly Screen[];
}

/** The coordinator and every trainer that a run may start. */
const targetsMax = 8;
const namespace = 'benchmark';

export async function watchJob(setup: Setup, options: RunOptions): Promise<WatchedRun> {
  const metricsPort = await freePorts(targetsMax);
  const targets = Array.from({ length: targetsMax }, (_, i) => `127.0.0.1:${metricsPort + i}`);
  const prometheus = await runPrometheus(await mkdtemp(path.join(setup.folder, 'prometheus-')), {
    // Clusters scrape every ten seconds, which would miss the short operations of a small job.
    global: { scrape_interval: '1s', evaluation_interval: '5s' },
    rule_files: [path.join(repositoryRoot, 'grafana', 'alerts.yaml')],
    scrape_configs: [{ job_name: 'thaw', static_configs: [{ targets, labels: { namespace } }] }],
  });
  try {
    await untilFound(prometheus, 'up');
    const from = Math.floor(Date.now() / 1000);
    const linger = async (): Promise<void> => {
      await untilFound(prometheus, 'thaw_coordinator_operation_info{operation="Succeeded"}');
      await delay(1000);
    };
    const run = await runJob(setup, { ...options, metricsPort, linger });
    const [series] = await prometheus.ask('last_over_time(thaw_coordinator_operation_info[1h])');
    const job = series?.metric.finetunejob ?? '';
    const variables = { namespace, namespaces: namespace, job, __range: '1h' };
    const all = await replay({ server: prometheus.server, from, to: Date.now() / 1000, stepSeconds: 1, variables });
    const first = all.findIndex(({ shows }) => shows.State !== 'Not reporting');
    return { ...run, screens: all.slice(first, all.findIndex(({ shows }) => shows.State === 'Succeeded') + 1) };
  } finally {
    await prometheus.stop();
  }
}

async function untilFound(prometheus: Prometheus, query: string): Promise<void> {
  const deadline = performance.now() + 60_000;
  while ((await prometheus.ask(query)).length === 0) {
    if (performance.now() > deadline) throw new Error(`Prometheus has no result for ${query}`);
    await delay(200);
  }
}

/** Each point of a range query equals the instant query at that time. */
async function replay(look: Look): Promise<readonly Screen[]> {
  const valuesOf = async (expr: string) => new Map((await ask(look, { expr })).flatMap(({ points }) => points));
  const queries = await Promise.all(
    firstScreen(await readDashboard('job')).flatMap((panel) =>
      (panel.targets ?? []).map(async ({ expr }, i) => ({ panel, isFirst: i === 0, values: await valuesOf(expr) })),
    ),
  );
  const runningJobs = firstScreen(await readDashboard('fleet')).find(({ title }) => title === 'Running jobs');
  const columns = await Promise.all((runningJobs?.targets ?? []).map(({ expr }) => valuesOf(expr)));
  const prepared = await valuesOf('sum(last_over_time(thaw_trainer_samples_prepared_total[1h]))');
  const alerts = await ask(look, { expr: 'ALERTS{alertstate="firing"}', legendFormat: '{{alertname}}' });
  return Array.from({ length: Math.floor(look.to - look.from) + 1 }, (_, second) => {
    const time = look.from + second;
    const shown = queries.flatMap(({ panel, isFirst, values }) => {
      const value = values.get(time);
      return isFirst && value !== undefined ? [[panel.title, mappedText(panel, value) ?? value] as const] : [];
    });
    return {
      time,
      shows: Object.fromEntries(shown),
      empty: queries.filter(({ values }) => !values.has(time)).map(({ panel }) => panel.title),
      fleetColumns: columns.filter((values) => values.has(time)).length,
      prepared: prepared.get(time) ?? 0,
      firing: alerts.filter(({ points }) => points.some(([at]) => at === time)).map(({ name }) => name),
    };
  });
}

/** The states that the dashboard showed, in the order of their first appearance. */
export const statesOf = (screens: readonly Screen[]): string[] => [
  ...new Set(screens.map(({ shows }) => String(shows.State))),
];

/** Lists every empty panel, every fall of the progress, and every running job that the home dashboard omits. */
export function screenFaults(screens: readonly Screen[]): string[] {
  const allColumns = Math.max(1, ...screens.map(({ fleetColumns }) => fleetColumns));
  return screens.flatMap(({ shows: { State, Progress }, empty, fleetColumns }, second) => {
    const before = screens[second - 1]?.shows.Progress ?? 0;
    const isListed = fleetColumns === allColumns || ['Not reporting', 'Succeeded'].includes(String(State));
    return [
      ...empty.map((title) => `${title} is empty`),
      ...(Number(Progress) >= Number(before) ? [] : [`the progress went from ${before} to ${Progress}`]),
      ...(isListed ? [] : [`the home dashboard has ${fleetColumns} of ${allColumns} columns`]),
    ].map((fault) => `${second} s, ${State}: ${fault}`);
  });
}
