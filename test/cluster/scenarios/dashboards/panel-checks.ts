// Checks the dashboards at one point in time for unexpectedly empty queries, NaNs and wrong values. Panels are named by
// file and title, as in `job/Loss`, and series also by their legend.

import { readFile } from 'node:fs/promises';
import path from 'node:path';
import { repositoryRoot } from '../../../../packages/setup/locations.mjs';
import { allPanels, ask, type Dashboard, type Look, type Panel, type Series } from '../../../grafana/dashboard-data.ts';

type Reasons = Readonly<Record<string, string>>;

const ofCpuClassifier: Reasons = {
  'job/Error metrics': 'a classifier has no lower-is-better metric other than its loss',
  'job/GPU utilization': 'the job runs on the CPU',
  'job/GPU memory': 'the job runs on the CPU',
  'job/Stage restarted': 'only the LoRA stage of a video job can restart',
};
const nobodyGone: Reasons = {
  'job/Trainer exits': 'no trainer has exited',
  'job/Trainers changed': 'the initial trainers are still running',
};
const untested: Reasons = { 'job/Test metric': 'the test comes at the end' };
const noResult: Reasons = { 'fleet/Test metrics': 'no job is complete' };
const noneRunning: Reasons = { 'fleet/Running jobs': 'every job has ended or is waiting' };
const noStep = 'no step has completed';

/** For each phase: the dashboards to open, whether their series are live, and which panels may be empty and why. */
const expectations = {
  'first pass': {
    files: ['job', 'internals', 'fleet'],
    isLive: true,
    mayBeEmpty: {
      ...ofCpuClassifier,
      ...nobodyGone,
      ...untested,
      ...noResult,
      'job/Loss': noStep,
      'job/Metrics': noStep,
      'job/Learning rate': noStep,
      'job/Gradient norm': noStep,
      'job/Share of the step in the exchange': noStep,
      'job/Gradient bytes sent per node': noStep,
      'internals/Feature cache totals': 'no epoch has ended',
    },
  },
  training: {
    files: ['job', 'internals', 'fleet'],
    isLive: true,
    mayBeEmpty: { ...ofCpuClassifier, ...nobodyGone, ...untested, ...noResult },
  },
  'fewer trainers': {
    files: ['job', 'internals'],
    isLive: true,
    mayBeEmpty: { ...ofCpuClassifier, ...untested },
  },
  end: { files: ['job', 'internals', 'fleet'], isLive: false, mayBeEmpty: { ...ofCpuClassifier, ...noneRunning } },
  sweep: {
    files: ['sweep', 'fleet'],
    isLive: true,
    mayBeEmpty: { 'sweep/Trials by latest validation metric': 'no trial has reached its first comparison' },
  },
  'end of the sweep': { files: ['sweep', 'fleet'], isLive: false, mayBeEmpty: noneRunning },
  'stopped trial': {
    files: ['job'],
    isLive: false,
    mayBeEmpty: { ...ofCpuClassifier, ...nobodyGone, ...untested },
  },
} satisfies Record<string, { files: readonly string[]; isLive: boolean; mayBeEmpty: Reasons }>;

/** An expected number, its mapped text, a range, or the values of a table column. */
type Truth = number | string | { readonly least: number; readonly most: number } | Record<string, readonly string[]>;

export interface Moment extends Omit<Look, 'server'> {
  readonly name: keyof typeof expectations;
  readonly shows: Readonly<Record<string, Truth>>;
}

/** A live series has a point in the last few seconds. */
const liveSeconds = 15;

export async function faultsAt(
  server: string,
  moment: Moment,
): Promise<{ readonly queries: number; readonly faults: string[] }> {
  const { files, isLive, mayBeEmpty } = expectations[moment.name];
  // Grafana's rate interval is four scrapes.
  const look = { ...moment, server, variables: { ...moment.variables, __rate_interval: '40s' } };
  const shown = new Map<string, { readonly panel: Panel; readonly series: readonly Series[] }>();
  const faults: string[] = [];
  let queries = 0;
  for (const file of files) {
    for (const panel of await panelsOf(file)) {
      const name = `${file}/${panel.title}`;
      const since = isLive && panel.type === 'timeseries' ? moment.to - liveSeconds : 0;
      const all: Series[] = [];
      for (const target of panel.targets ?? []) {
        const series = await ask(look, target);
        queries += 1;
        all.push(...series);
        const isEmpty = !series.some(({ points }) => points.some(([seconds]) => seconds >= since));
        if (isEmpty && !(name in mayBeEmpty)) faults.push(`${name} is empty: ${target.expr}`);
      }
      faults.push(...senseless(panel, all).map((fault) => `${name} ${fault}`));
      shown.set(name, { panel, series: all });
      for (const one of all) shown.set(`${name}/${one.name}`, { panel, series: [one] });
    }
  }
  for (const [name, truth] of Object.entries(moment.shows)) {
    const { panel, series = [] } = shown.get(name) ?? {};
    const found = untrue(truth, series, panel);
    if (found !== null) faults.push(`${name} shows ${found}; expected ${JSON.stringify(truth)}`);
  }
  return { queries, faults };
}

/** Lists a dashboard's panels, treating its annotations as panels too. */
async function panelsOf(file: string): Promise<readonly Panel[]> {
  const text = await readFile(path.join(repositoryRoot, 'grafana', `${file}.json`), 'utf8');
  const dashboard = JSON.parse(text) as Dashboard;
  const marks = (dashboard.annotations.list ?? []).flatMap(({ name, expr }) =>
    expr ? [{ type: 'marks', title: name, targets: [{ expr }] }] : [],
  );
  return [...allPanels(dashboard), ...marks];
}

/** Prometheus extrapolates rates, so a fraction can slightly exceed 1. */
const shareMax = 1.05;

function senseless({ type, title, fieldConfig }: Panel, series: readonly Series[]): readonly string[] {
  // Mappings show these values as text, such as "Estimating". A table's mappings are in its overrides.
  const isMapped = (value: number): boolean =>
    type === 'table' ? value === -1 : fieldConfig?.defaults?.mappings?.[0]?.options[value] !== undefined;
  const values = series.flatMap(({ points }) => points.map(([, value]) => value)).filter((value) => !isMapped(value));
  const names = series.map(({ name }) => name);
  const isSigned = title === 'Gain by stage';
  const isShare = fieldConfig?.defaults?.unit === 'percentunit';
  return [
    ...(series.some(({ notNumbers }) => notNumbers > 0) ? ['has NaN or infinity'] : []),
    ...(!isSigned && values.some((value) => value < 0) ? [`has ${Math.min(...values)}`] : []),
    ...(isShare && values.some((value) => value > shareMax) ? [`has a fraction of ${Math.max(...values)}`] : []),
    ...(['stat', 'timeseries'].includes(type) && new Set(names).size < names.length
      ? [`has duplicate series names: ${names}`]
      : []),
  ];
}

/** Returns the panel's value if it is wrong. A stat panel shows the last point of its series, as in Grafana. */
function untrue(truth: Truth, series: readonly Series[], panel: Panel | undefined): string | null {
  const value = series.length === 1 ? series[0]?.points.at(-1)?.[1] : undefined;
  if (typeof truth === 'number') return value === truth ? null : String(value);
  if (typeof truth === 'string') {
    const word = panel?.fieldConfig?.defaults?.mappings?.[0]?.options[String(value)]?.text;
    return word === truth ? null : String(word);
  }
  const { least, most } = truth;
  if (typeof least === 'number' && typeof most === 'number') {
    return value !== undefined && value >= least && value <= most ? null : String(value);
  }
  const [column = '', wanted = []] = Object.entries(truth)[0] ?? [];
  const cells = series.map(({ labels }) => labels[column]).sort();
  return String(cells) === String([...wanted].sort()) ? null : `[${cells}]`;
}
