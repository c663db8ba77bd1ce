// Renders a confusion matrix as an HTML heat map table, so that its counts can be searched and copied. Cells are shaded
// by their share of the row, with a separate color for the diagonal.

import { type Markup, markup } from '../markup.ts';

export interface HeatTable {
  readonly caption: string;
  readonly rowTitle: string;
  readonly columnTitle: string;
  /** Labels of both rows and columns. */
  readonly names: readonly string[];
  readonly counts: readonly (readonly number[])[];
}

const levels = 10;

/** Column labels longer than this are rotated. */
const flatCharactersMax = 4;

export function heatTable({ caption, rowTitle, columnTitle, names, counts }: HeatTable): Markup {
  const isLong = names.some((name) => name.length > flatCharactersMax);
  return markup`<table class="${isLong ? 'heat long' : 'heat'}"><caption>${caption}</caption>
<thead><tr><td class="corner"></td><th class="span-title" scope="colgroup" colspan="${names.length}">${columnTitle}</th></tr>
<tr><th scope="col">${rowTitle}</th>${names.map((name) => markup`<th scope="col" class="column"><span title="${name}">${name}</span></th>`)}</tr></thead>
<tbody>${names.map((name, row) => rowMarkup(name, row, counts[row] ?? [], names))}</tbody></table>`;
}

function rowMarkup(name: string, row: number, cells: readonly number[], names: readonly string[]): Markup {
  const total = cells.reduce((sum, count) => sum + count, 0);
  return markup`<tr><th scope="row" class="row"><span title="${name}">${name}</span></th>${cells.map(
    (count, column) => {
      const tooltip = `${name}: ${count} of ${total} predicted as ${names[column] ?? ''}`;
      return markup`<td class="${heatClass(count, total, row === column)}" title="${tooltip}">${count}</td>`;
    },
  )}</tr>`;
}

/** Returns a cell's CSS class. Errors use a square-root scale, because good models make few of them. */
export function heatClass(count: number, total: number, isHit: boolean): string {
  if (count === 0 || total === 0) return 'nil';
  const share = isHit ? count / total : Math.sqrt(count / total);
  return `${isHit ? 'hit' : 'miss'}-${Math.min(levels - 1, Math.floor(share * levels))}`;
}
