// Renders a dashboard as HTML from a real Prometheus, for machines without Grafana. FROM and TO are Unix seconds. Empty
// queries are reported on stderr, and make the exit status 1. Usage:
// `node --import tsx test/proof/watch/render.ts grafana/job.json http://127.0.0.1:9090 FROM TO job=digits > page.html`

import { readFile } from 'node:fs/promises';
import {
  allPanels,
  ask,
  type Dashboard,
  filled,
  type Look,
  type Panel,
  type Series,
  stepOf,
} from './dashboard-data.ts';

const colours = ['#73bf69', '#f2cc0c', '#5794f2', '#ff780a', '#f2495c', '#b877d9', '#8ab8ff', '#ffa6b0'];
const [file = '', server = '', from = '', to = '', ...settings] = process.argv.slice(2);
const look: Look = {
  server,
  from: Number(from),
  to: Number(to),
  variables: { namespace: '', ...Object.fromEntries(settings.map((text) => text.split(/=(.*)/s).slice(0, 2))) },
};
const dashboard = JSON.parse(await readFile(file, 'utf8')) as Dashboard;

const bands = (
  await Promise.all(
    (dashboard.annotations.list ?? []).flatMap(({ name, expr, textFormat }) =>
      expr ? [found(name, { expr, ...(textFormat && { legendFormat: textFormat }) })] : [],
    ),
  )
).flat();
const cells: string[] = [];
for (const panel of allPanels(dashboard)) {
  const { x, y, w, h } = panel.gridPos;
  const place = `grid-area: ${y + 1} / ${x + 1} / span ${h} / span ${w}`;
  if (panel.type === 'row') {
    cells.push(`<h2 style="${place}">${escaped(panel.title)}</h2>`);
    continue;
  }
  const series = (await Promise.all((panel.targets ?? []).map((target) => found(panel.title, target)))).flat();
  cells.push(`<section style="${place}"><h3>${escaped(panel.title)}</h3>${drawn(panel, series)}</section>`);
}
process.stdout.write(`<!doctype html><meta charset="utf-8"><meta name="viewport" content="width=device-width"><title>${escaped(dashboard.title)}</title><style>
:root { color-scheme: light dark; --page: #f4f5f5; --card: #fff; --text: #24292e; --rule: #d8d9da; --axis: #6a6d75 }
@media (prefers-color-scheme: dark) {
  :root { --page: #111217; --card: #181b1f; --text: #ccccdc; --rule: #2c3235; --axis: #9a9aad }
}
body { background: var(--page); color: var(--text); font: 14px sans-serif }
main { display: grid; grid-template-columns: repeat(24, 1fr); grid-auto-rows: 30px; gap: 6px }
section { background: var(--card); border: 1px solid var(--rule); padding: 6px; overflow: hidden }
h2, h3, p { margin: 0; font-size: 14px } h2 { align-self: center; font-size: 16px }
svg { width: 100% } path { fill: none; stroke-width: 1.5 } text { fill: var(--axis); font-size: 10px; text-anchor: end }
td, th { text-align: left; padding: 2px 12px 2px 0 }
.stat { font-size: 30px; text-align: center; padding-top: 14px; color: #3f9c35 } .none { padding: 20px; text-align: center }
/* Stack the panels on narrow screens, as Grafana does. */
@media (max-width: 768px) { main { display: block } h2 { margin: 16px 0 8px } section { margin-bottom: 8px } }
</style><h1>${escaped(dashboard.title)}</h1><main>${cells.join('\n')}</main>\n`);

async function found(title: string, target: Parameters<typeof ask>[1]): Promise<readonly Series[]> {
  try {
    const series = await ask(look, target);
    if (series.length > 0) return series;
    throw new Error(`no data\n  ${filled(target.expr, look)}`);
  } catch (thrown) {
    process.stderr.write(`${title}: ${(thrown as Error).message}\n`);
    process.exitCode = 1;
    return [];
  }
}

function drawn(panel: Panel, series: readonly Series[]): string {
  const values = series.flatMap(({ points }) => points.map(([, value]) => value));
  if (values.length === 0) return '<p class="none">No data</p>';
  if (panel.type === 'table') return tableOf(panel, series);
  if (panel.type === 'timeseries') return chartOf(panel, series, values);
  return series.map(({ points }) => `<p class="stat">${escaped(written(points.at(-1)?.[1] ?? 0, panel))}</p>`).join('');
}

function tableOf(panel: Panel, series: readonly Series[]): string {
  const columns = panel.transformations?.find(({ id }) => id === 'organize')?.options.renameByName ?? {};
  const cell = ({ labels, points }: Series, name: string): string =>
    name === 'Value' ? written(points.at(-1)?.[1] ?? 0, panel) : (labels[name] ?? '');
  const rows = series.map(
    (one) =>
      `<tr>${Object.keys(columns)
        .map((name) => `<td>${escaped(cell(one, name))}`)
        .join('')}`,
  );
  return `<table><tr>${Object.values(columns)
    .map((title) => `<th>${escaped(title)}`)
    .join('')}${rows.join('')}</table>`;
}

function chartOf(panel: Panel, series: readonly Series[], values: readonly number[]): string {
  const low = Math.min(0, ...values);
  const high = Math.max(...values) || 1;
  const x = (seconds: number): string => (60 + ((seconds - look.from) / (look.to - look.from)) * 530).toFixed(1);
  const y = (value: number): string => (205 - ((value - low) / (high - low)) * 195).toFixed(1);
  const marked = bands.map(({ name, points }) => {
    const [start = 0, end = 0] = [points[0]?.[0], points.at(-1)?.[0]];
    const width = Math.max(1, Number(x(end)) - Number(x(start)));
    return `<rect x="${x(start)}" y="10" width="${width}" height="195" fill="#5794f2" fill-opacity="0.08"><title>${escaped(name)}</title></rect>`;
  });
  const lines = series.map(({ points }, i) => {
    const path = points.map(([seconds, value], at) => {
      const isNext = at > 0 && seconds - (points[at - 1]?.[0] ?? 0) <= stepOf(look) * 3;
      return `${isNext ? 'L' : 'M'}${x(seconds)} ${y(value)}`;
    });
    return `<path d="${path.join('')}" stroke="${colours[i % colours.length]}"/>`;
  });
  const axis = [low, (low + high) / 2, high].map(
    (value) => `<text x="54" y="${y(value)}">${escaped(written(value, panel))}</text>`,
  );
  const names = series.map(({ name }, i) => `<i style="color:${colours[i % colours.length]}">■</i> ${escaped(name)}`);
  return `<svg viewBox="0 0 600 212">${marked.join('')}${axis.join('')}${lines.join('')}</svg><small>${names.join(' &nbsp; ')}</small>`;
}

function written(value: number, { fieldConfig }: Panel): string {
  const { unit, mappings = [] } = fieldConfig?.defaults ?? {};
  const mapped = mappings[0]?.options[value]?.text;
  if (mapped) return mapped;
  if (unit === 'percentunit') return `${(value * 100).toFixed(1)} %`;
  if (unit === 's') return value < 90 ? `${value.toFixed(1)} s` : `${(value / 60).toFixed(1)} min`;
  if (unit === 'bytes' && value >= 2 ** 20) return `${(value / 2 ** 20).toFixed(0)} MiB`;
  return String(Number(value.toPrecision(4)));
}

function escaped(text: string): string {
  return text.replace(/[&<>"]/g, (sign) => `&#${sign.charCodeAt(0)};`);
}
