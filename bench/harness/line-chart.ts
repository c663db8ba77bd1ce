// Plots benchmark results as docs/images/NAME.svg: panels side by side, with one line per series. On log-log axes, a
// straight line is a power of the number of trainers.

import { mkdir, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { repositoryRoot } from '../../services/setup/locations.mjs';

export interface Chart {
  readonly title: string;
  readonly x: string;
  readonly panels: readonly Panel[];
}

export interface Panel {
  readonly y: string;
  readonly series: readonly Series[];
}

export interface Series {
  readonly name: string;
  /** Points are skipped unless both coordinates are positive. */
  readonly points: readonly (readonly [x: number, y: number])[];
}

const panel = { width: 380, height: 280, left: 56, right: 24, top: 64, bottom: 48 } as const;
const colours = ['#1f6feb', '#d1580b', '#1a7f37', '#8250df'] as const;

export async function writeLineChart(name: string, chart: Chart): Promise<void> {
  const directory = path.join(repositoryRoot, 'docs', 'images');
  await mkdir(directory, { recursive: true });
  await writeFile(path.join(directory, `${name}.svg`), lineChart(chart));
}

export function lineChart({ title, x, panels }: Chart): string {
  const width = panels.length * panel.width;
  const drawn = panels.map((one, i) => `<g transform="translate(${i * panel.width} 0)">${panelText(one, x)}</g>`);
  return [
    `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 ${width} ${panel.height}" font-family="sans-serif" font-size="11">`,
    `<title>${escaped(title)}</title>`,
    `<rect width="${width}" height="${panel.height}" fill="#fff"/>`,
    `<text x="12" y="20" font-size="14" font-weight="bold">${escaped(title)}</text>`,
    ...drawn,
    '</svg>\n',
  ].join('\n');
}

function panelText({ y, series }: Panel, x: string): string {
  const points = series.flatMap((one) => one.points).filter(isDrawn);
  const across = scale(
    points.map(([at]) => at),
    [panel.left, panel.width - panel.right],
  );
  const up = scale(
    points.map(([, at]) => at),
    [panel.height - panel.bottom, panel.top],
  );
  const grid = up.ticks.map(
    (tick) =>
      `<line x1="${panel.left}" x2="${panel.width - panel.right}" y1="${up.at(tick)}" y2="${up.at(tick)}" stroke="#ddd"/>` +
      `<text x="${panel.left - 6}" y="${up.at(tick) + 4}" text-anchor="end">${number(tick)}</text>`,
  );
  const marks = [...new Set(points.map(([at]) => at))].map(
    (at) =>
      `<text x="${across.at(at)}" y="${panel.height - panel.bottom + 16}" text-anchor="middle">${number(at)}</text>`,
  );
  const lines = series.map((one, i) => lineText(one, { across, up, colour: colours[i % colours.length] as string }));
  const names = series.map(
    ({ name }, i) =>
      `<text x="${panel.left + 8}" y="${panel.top + 12 + 14 * i}" fill="${colours[i % colours.length]}">${escaped(name)}</text>`,
  );
  const below = `<text x="${panel.width / 2}" y="${panel.height - 12}" text-anchor="middle">${escaped(x)}</text>`;
  const above = `<text x="12" y="44">${escaped(y)}</text>`;
  return [...grid, ...marks, ...lines, ...names, below, above].join('\n');
}

interface Axes {
  readonly across: Scale;
  readonly up: Scale;
  readonly colour: string;
}

function lineText({ points }: Series, { across, up, colour }: Axes): string {
  const places = points.filter(isDrawn).map(([x, y]) => `${across.at(x).toFixed(1)},${up.at(y).toFixed(1)}`);
  const dots = places.map((place) => {
    const [x, y] = place.split(',');
    return `<circle cx="${x}" cy="${y}" r="3" fill="${colour}"/>`;
  });
  return `<polyline points="${places.join(' ')}" fill="none" stroke="${colour}" stroke-width="2"/>${dots.join('')}`;
}

function isDrawn([x, y]: readonly [number, number]): boolean {
  return x > 0 && y > 0;
}

interface Scale {
  at(value: number): number;
  readonly ticks: readonly number[];
}

/** Logarithmic; from a power of two at or below the smallest value to one at or above the largest. */
function scale(values: readonly number[], [from, to]: readonly [from: number, to: number]): Scale {
  const low = Math.floor(Math.log2(Math.min(...values)));
  const high = Math.max(low + 1, Math.ceil(Math.log2(Math.max(...values))));
  const every = Math.ceil((high - low) / 8);
  const ticks: number[] = [];
  for (let power = low; power <= high; power += every) ticks.push(2 ** power);
  return { ticks, at: (value) => from + ((Math.log2(value) - low) / (high - low)) * (to - from) };
}

function number(value: number): string {
  return String(Number(value.toPrecision(3)));
}

function escaped(text: string): string {
  return text.replaceAll('&', '&amp;').replaceAll('<', '&lt;');
}
