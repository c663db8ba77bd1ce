// Runs every query of a Grafana dashboard against a real Prometheus, substituting variables as Grafana does.

import { readFile } from 'node:fs/promises';
import path from 'node:path';
import { repositoryRoot } from '../../packages/setup/locations.mjs';

export interface Target {
  readonly refId?: string;
  readonly expr: string;
  readonly legendFormat?: string;
  readonly instant?: boolean;
}

export interface Panel {
  readonly id?: number;
  readonly type: string;
  readonly title: string;
  readonly gridPos?: { readonly x: number; readonly y: number; readonly w: number; readonly h: number };
  readonly targets?: readonly Target[];
  readonly options?: { readonly textMode?: string };
  readonly panels?: readonly Panel[];
  readonly fieldConfig?: {
    readonly defaults?: {
      readonly unit?: string;
      readonly min?: number;
      readonly custom?: { readonly stacking?: object };
      readonly mappings?: readonly { readonly options: Options }[];
    };
  };
}
type Options = Readonly<Record<string, { readonly text: string }>>;
type Names = Readonly<Record<string, string>>;

export interface Dashboard {
  readonly title: string;
  readonly panels: readonly Panel[];
  readonly templating: {
    readonly list: readonly { readonly name: string; readonly query: string; readonly current?: object }[];
  };
  readonly annotations: {
    readonly list?: readonly { readonly name: string; readonly expr?: string; readonly textFormat?: string }[];
  };
}

export interface Series {
  readonly name: string;
  readonly labels: Names;
  readonly points: readonly (readonly [seconds: number, value: number])[];
  /** Number of further points, which were NaN or infinite. */
  readonly notNumbers: number;
}

export interface Look {
  /** http://host:port */
  readonly server: string;
  /** Seconds since 1970. */
  readonly from: number;
  readonly to: number;
  readonly variables: Names;
  /** By default, a range query has about 300 points. */
  readonly stepSeconds?: number;
}

const pointsWanted = 300;

function stepOf({ from, to, stepSeconds }: Look): number {
  return stepSeconds ?? Math.max(1, Math.ceil((to - from) / pointsWanted));
}

export function filled(text: string, look: Look): string {
  const step = stepOf(look);
  const values: Names = {
    // Grafana uses at least four scrape intervals.
    __rate_interval: `${Math.max(step * 4, 20)}s`,
    __range: `${Math.ceil(look.to - look.from)}s`,
    ...look.variables,
  };
  return text.replace(/\$(\w+)|\$\{(\w+)(?::\w+)?\}/g, (whole, bare, braced) => values[bare ?? braced] ?? whole);
}

/** Throws Prometheus' error for an invalid query. */
export async function ask(
  look: Look,
  { expr, legendFormat = '', instant = false }: Target,
): Promise<readonly Series[]> {
  const query = filled(expr, look);
  const search = instant
    ? new URLSearchParams({ query, time: String(look.to) })
    : new URLSearchParams({ query, start: String(look.from), end: String(look.to), step: String(stepOf(look)) });
  const response = await fetch(`${look.server}/api/v1/${instant ? 'query' : 'query_range'}?${search}`);
  const answer = (await response.json()) as Answer;
  if (answer.status !== 'success') throw new Error(`${answer.error}\n  ${query}`);
  return answer.data.result.map(({ metric, values, value }) => {
    const all = (values ?? (value ? [value] : [])).map(([seconds, text]) => [seconds, Number(text)] as const);
    const points = all.filter(([, number]) => Number.isFinite(number));
    return {
      name: legendFormat.replace(/\{\{\s*(\w+)\s*\}\}/g, (_whole, label: string) => metric[label] ?? ''),
      labels: metric,
      points,
      notNumbers: all.length - points.length,
    };
  });
}

interface Answer {
  readonly status: string;
  readonly error?: string;
  readonly data: {
    readonly result: readonly {
      readonly metric: Names;
      readonly values?: readonly [number, string][];
      readonly value?: [number, string];
    }[];
  };
}

export async function readDashboard(name: string): Promise<Dashboard> {
  return JSON.parse(await readFile(path.join(repositoryRoot, 'grafana', `${name}.json`), 'utf8')) as Dashboard;
}

/** A grid row has 38 pixels. A screen of 1,080 pixels shows 21, below the headers of the browser and of Grafana. */
const rowsOnScreen = 21;

/** The panels that are entirely visible without scrolling. */
export function firstScreen({ panels }: Dashboard): readonly Panel[] {
  return panels.filter(({ type, gridPos }) => type !== 'row' && gridPos && gridPos.y + gridPos.h <= rowsOnScreen);
}

/** The text that a panel's value mapping shows in place of a value. */
export function mappedText({ fieldConfig }: Panel, value: number): string | undefined {
  return fieldConfig?.defaults?.mappings?.[0]?.options[value]?.text;
}

/** Rows are panels too, and collapsed rows contain their panels. */
export function allPanels({ panels }: Pick<Dashboard, 'panels'>): readonly Panel[] {
  return panels.flatMap((panel) => [panel, ...(panel.panels ?? [])]);
}

/** A panel with the series of each of its queries. */
export async function withResults(look: Look, panel: Panel) {
  return { panel, results: await Promise.all((panel.targets ?? []).map((target) => ask(look, target))) };
}
