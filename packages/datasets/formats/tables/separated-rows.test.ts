import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parse } from 'csv-parse/sync';
import { fc } from '../../../../test/support/fast-check.ts';
import { separatedRows } from './separated-rows.ts';
import type { Row } from './table-rows.ts';

/** The rows as csv-parse reads them; null for what it rejects. */
function parsed(text: string, delimiter: string): Row[] | null {
  const lines: number[] = [];
  const isSkipped = { skip_empty_lines: true, skip_records_with_empty_values: true };
  try {
    const rows = parse(text, {
      ...isSkipped,
      delimiter,
      relax_column_count: true,
      trim: true,
      on_record(values: string[], { lines: line }) {
        lines.push(line - values.reduce((sum, value) => sum + value.split('\n').length - 1, 0));
        return values;
      },
    });
    return rows.map((values, i) => ({ values, line: lines[i] as number }));
  } catch {
    return null;
  }
}

test('the CSV parser returns the same rows as the csv-parse library for well-formed input', () => {
  const characters = [
    'a',
    'b',
    'é',
    ' ',
    '\t',
    '\n',
    '\f',
    '\v',
    ',',
    ';',
    '#',
    '\u00a0',
    '\ufeff',
    '"',
    '"',
    '""',
    ',"',
    '",',
    '"\n',
  ];
  const text = fc.string({ unit: fc.constantFrom(...characters), maxLength: 30 });
  fc.assert(
    fc.property(text, fc.constantFrom(',', ';', '\t'), (written, separator) => {
      // csv-parse takes a second quotation after an empty one for the value, though that is not a well-formed CSV.
      fc.pre(!/""\s+"/.test(written));
      // It would also mistake the first character for a byte order mark.
      const expected = parsed(`a${written}\nlast`, separator);
      if (expected) assert.deepEqual([...separatedRows(`a${written}\nlast`, separator)], expected);
    }),
    { numRuns: 2000 },
  );
});

for (const [what, text, ...rows] of [
  ['an inch mark', 'ham,5" pipe', ['ham', '5" pipe']],
  ['an inch mark in a value padded with spaces', 'ham , 5" pipe ', ['ham', '5" pipe']],
  ['a quotation within a text', 'I said "hello, you",ham', ['I said "hello', 'you"', 'ham']],
  ['a quotation that begins a text', '"Well, no" was all,ham', ['"Well, no" was all', 'ham']],
  ['a fully quoted value', '"Well, no" , ham', ['Well, no', 'ham']],
  ['an unclosed quote', '"Well,ham\nno,spam', ['"Well', 'ham'], ['no', 'spam']],
  [
    'an unclosed quote followed by quotes in a later row',
    '"Well,ham\n"no" he said,spam',
    ['"Well', 'ham'],
    ['"no" he said', 'spam'],
  ],
  ['a multi-line value', '"Dear ""Ann"",\nbye",ham\nno,spam', ['Dear "Ann",\nbye', 'ham'], ['no', 'spam']],
] as const) {
  test(`CSV quotation marks are parsed: ${what}`, () => {
    assert.deepEqual(
      Array.from(separatedRows(text, ','), ({ values }) => values),
      rows,
    );
  });
}
