// Runs every query of a Grafana dashboard against a real Prometheus, substituting variables as Grafana does.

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
  readonly targets?: readonly Target[];
  readonly panels?: readonly Panel[];
  readonly fieldConfig?: {
    readonly defaults?: { readonly unit?: string; readonly mappings?: readonly { readonly options: Options }[] };
  };
}
type Options = Readonly<Record<string, { readonly text: string }>>;
type Names = Readonly<Record<string, string>>;

export interface Dashboard {
  readonly title: string;
  readonly panels: readonly Panel[];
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
}

const pointsWanted = 300;

function stepOf({ from, to }: Look): number {
  return Math.max(1, Math.ceil((to - from) / pointsWanted));
}

function filled(text: string, look: Look): string {
  const step = stepOf(look);
  const values: Names = {
    // Grafana uses at least four scrape intervals.
    __rate_interval: `${Math.max(step * 4, 20)}s`,
    __range: `${Math.ceil(look.to - look.from)}s`,
    ...look.variables,
  };
  return text.replace(/\$\{?(\w+)(?::\w+)?\}?/g, (whole, name: string) => values[name] ?? whole);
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

/** Rows are panels too, and collapsed rows contain their panels. */
export function allPanels({ panels }: Pick<Dashboard, 'panels'>): readonly Panel[] {
  return panels.flatMap((panel) => [panel, ...(panel.panels ?? [])]);
}
