// Formats a model summary for an 80-column terminal. Blocks come first, because jobs select layers by block.

import { bytesText, groupedText } from '@thaw/common/text/number-text.ts';
import type { BlockSummary, LayerSummary, ModelSummary } from '@thaw/plan/model-summary.ts';
import { displayWidth } from '@thaw/terminal/display-width.ts';
import { type Row, table } from '@thaw/terminal/text-columns.ts';

export interface ModelTextLayout {
  /** How many columns the terminal has. */
  readonly columns: number;
  /** Whether every layer is listed too. */
  readonly layers: boolean;
}

const floatBytes = 4;

export function modelText(summary: ModelSummary, { columns, layers }: ModelTextLayout): string {
  const { blocks, cut } = summary;
  const sections = [
    overviewLines(summary, columns),
    [
      ...wrapped(`blocks up to ${cut}; \`last(n)\` selects the last n of them, \`block(NAME)\` one`, columns),
      ...table(blockRows(blocks), { columns, elided: [1, 2] }),
    ],
    replacedLayerLines(summary),
    ...(layers ? [table(layerRows(summary.layers), { columns, elided: [1] }), [layerLegend]] : []),
  ];
  const text = sections.filter((lines) => lines.length > 0).map((lines) => lines.join('\n'));
  const hint = layers ? '' : `\n${summary.layers.length} layers; --layers lists them.\n`;
  return `${text.join('\n\n')}\n${hint}`;
}

function overviewLines(summary: ModelSummary, columns: number): string[] {
  const { source, origin, inputShape, parameters, parametersToCut } = summary;
  const row = (name: string, value: string): string[] => wrapped(value, columns - nameWidth).map(
    (line, i) => `${(i === 0 ? name : '').padEnd(nameWidth)}${line}`,
  ); // biome-ignore format: one expression
  return [
    ...row('model', source),
    ...row('origin', origin),
    ...row('input', inputShape.join(' x ')),
    ...row('samples', summary.preparation),
    ...row(
      'parameters',
      `${groupedText(parameters)} (${bytesText(parameters * floatBytes)}), ${groupedText(parametersToCut)} up to the cut`,
    ),
  ];
}

const nameWidth = 12;

function blockRows(blocks: readonly BlockSummary[]): Row[] {
  const head = ['last(n)', 'block', 'cut after it', 'output', 'layers', 'parameters'];
  const rows = blocks.map(({ name, last, cut, outputShape, layers, parameters }) => [
    String(last),
    name,
    cut,
    outputShape.join(' x '),
    String(layers.length),
    groupedText(parameters),
  ]);
  return [head, ...rows];
}

/** Lines about the layers that a new head replaces. */
function replacedLayerLines({ layers, cut }: ModelSummary): string[] {
  const replaced = layers.filter(({ kept }) => !kept);
  if (replaced.length === 0) return [`no layers follow ${cut}: a job attaches its head there`];
  const parameters = replaced.reduce((sum, layer) => sum + layer.parameters, 0);
  const names = replaced.map(({ path }) => path.replace(/^backbone\//, ''));
  const shown = names.length > shownMax ? [...names.slice(0, shownMax), `and ${names.length - shownMax} more`] : names;
  return [`after the cut, replaced by a job's head: ${groupedText(parameters)} parameters in`, `  ${shown.join(', ')}`];
}

const shownMax = 4;

const layerLegend = '|  valid cut point: a single tensor passes from here to the later layers';

function layerRows(layers: readonly LayerSummary[]): Row[] {
  const rows = layers.map(({ path, kind, outputShape, parameters, cutPoint }) => [
    cutPoint ? '|' : '',
    path,
    kind,
    outputShape.join(' x '),
    parameters > 0 ? groupedText(parameters) : '',
  ]);
  return [['', 'layer', 'kind', 'output', 'parameters'], ...rows];
}

/** Breaks a text at spaces; a word that is too long stays whole. */
function wrapped(text: string, width: number): string[] {
  const lines = [''];
  for (const word of text.split(' ')) {
    const line = lines.at(-1) as string;
    if (line !== '' && displayWidth(`${line} ${word}`) > width) lines.push(word);
    else lines[lines.length - 1] = line === '' ? word : `${line} ${word}`;
  }
  return lines;
}
