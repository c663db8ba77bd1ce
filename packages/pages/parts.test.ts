import assert from 'node:assert/strict';
import { it } from 'node:test';
import { tableMarkup } from './parts.ts';

it('a table uses its first column as row headers, and is not sortable by default', () => {
  const columns = [
    { title: 'name', cell: () => 'a' },
    { title: 'time', isNumber: true, cell: () => '1 min', value: (seconds: number) => seconds },
  ];
  const { text } = tableMarkup({ caption: 'Times', columns, rows: [60] });
  assert.ok(text.includes('<table><caption>Times</caption>'));
  assert.ok(text.includes('<tr><th scope="row" class="word">a</th><td class="number" data-value="60">1 min</td></tr>'));
});
