import assert from 'node:assert/strict';
import { test } from 'node:test';
import { normalizeWhitespace } from './normalize-whitespace.ts';

const cases: readonly (readonly [what: string, typed: string, plain: string])[] = [
  ['indentation and the space of a value', '\u00A0 a:\u00A0b\n', '  a: b\n'],
  ['between the braces of one line', '{a:\u00A01,\u3000b:\u00A0[2]}', '{a: 1, b: [2]}'],
  ['at the end of a line', 'a: b\u00A0\nc: d', 'a: b \nc: d'],
  ['within a name', 'a: file:my\u00A0pictures', 'a: file:my\u00A0pictures'],
  ['within quotes', "a: ' \u00A0'\u00A0# b", "a: ' \u00A0'\u00A0# b"],
  ['behind quotes', "['a',\u00A0'b']", "['a', 'b']"],
  ['within quotes around other quotes', 'a: "it\'s \u00A0b"', 'a: "it\'s \u00A0b"'],
  ['behind an apostrophe', "[it's,\u00A0b]", "[it's, b]"],
  ['thin and wide spaces of an office program', '-\u2000\u200A\u202F\u205Fa', '-    a'],
  ['beside lines that have none', 'a: b\t\r\nc:\u00A0d', 'a: b\t\r\nc: d'],
  ['line ends of an old Mac', 'a: b\rc: d\r\ne: f\n', 'a: b\nc: d\r\ne: f\n'],
];

for (const [what, typed, plain] of cases) {
  test(what, () => {
    assert.equal(normalizeWhitespace(typed), plain);
    assert.equal(typed.length, plain.length);
  });
}
