// Runs the page's script without a browser, with as much of a table as the script asks for.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { runInNewContext } from 'node:vm';
import { sortScript } from './sort-script.ts';

/** A table of one row of headings. Clicking a heading returns the first cells in their new order. */
function aTable(headings: readonly { readonly isNumber: boolean }[], rows: readonly (readonly string[])[]) {
  const clicks: (() => void)[] = [];
  const cells = headings.map(({ isNumber }) => ({
    ariaSort: null as string | null,
    childNodes: [],
    append: () => undefined,
    classList: { contains: (name: string) => isNumber && name === 'number' },
  }));
  const body = {
    rows: rows.map((row) => ({
      cells: row.map((text) => {
        const [shown = '', value] = text.split('=');
        return { textContent: shown, dataset: value === undefined ? {} : { value } };
      }),
    })),
    append(...sorted: readonly unknown[]): void {
      this.rows = sorted as typeof this.rows;
    },
  };
  const button = () => ({
    append: () => undefined,
    addEventListener: (_: string, listener: () => void) => void clicks.push(listener),
  });
  const document = {
    querySelectorAll: () => [{ tBodies: [body], tHead: { rows: [{ cells }] } }],
    createElement: button,
  };
  runInNewContext(sortScript, { document });
  return {
    cells,
    click(column: number): string {
      clicks[column]?.();
      return body.rows.map((row) => row.cells[0]?.textContent).join(' ');
    },
  };
}

test('the first click on a table header sorts numeric columns descending and text columns ascending', () => {
  const table = aTable(
    [{ isNumber: false }, { isNumber: true }],
    [
      ['b10', '1:00=60'],
      ['b9', '9.0 s=9'],
      ['a', '100'],
    ],
  );
  assert.deepEqual([table.click(1), table.click(1), table.click(1)], ['a b10 b9', 'b9 b10 a', 'a b10 b9']);
  assert.deepEqual([table.click(0), table.click(0)], ['a b9 b10', 'b10 b9 a']);
  assert.deepEqual(
    table.cells.map(({ ariaSort }) => ariaSort),
    ['descending', null],
  );
});
