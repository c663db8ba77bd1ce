import assert from 'node:assert/strict';
import { test } from 'node:test';
import { normalizeWhitespace, readYamlFile } from './yaml-file.ts';

const read = (text: string) => readYamlFile(text, 'job.yaml', 'a job');

test('YAML keys are read as strings, exactly as written', () => {
  assert.deepEqual(read('01: a\n1: b\nnull: c\ntrue: d\n').value, { '01': 'a', '1': 'b', null: 'c', true: 'd' });
});

test('a YAML field is located by line and column, and a missing field by its nearest existing parent', () => {
  const { locate: place } = read('spec:\n  list:\n    - a: 1\n    - a: 2\n');
  assert.equal(place(['spec', 'list', 1, 'a'], false), 'job.yaml:4:10');
  assert.equal(place(['spec', 'list', 1, 'a'], true), 'job.yaml:4:7');
  assert.equal(place(['spec', 'other', 'deep'], false), 'job.yaml:2:3');
  assert.equal(place(['spec', 'other'], true), 'job.yaml:2:3');
  assert.equal(place(['spec', 'list', 1], false), 'job.yaml:4:7');
  assert.equal(place(['spec', 'list', 2], false), 'job.yaml:3:5');
  assert.equal(read('# about it\na: 1\n').locate(['b'], false), 'job.yaml:2:1');
});

test('a job file may end with ---, but may not contain a second YAML document', () => {
  assert.deepEqual(read('---\na: 1\n---\n').value, { a: 1 });
  assert.throws(() => read('a: 1\n---\nb: 2\n'), /job\.yaml:\d:1: found a second document/);
  assert.throws(() => read('a: 1\n---\nwords\n'), /job\.yaml:2:1: found a second document/);
  assert.throws(() => read('# nothing\n'), /job\.yaml:1:1: found an empty file; expected a job/);
});

test('syntax errors are explained, with their location', () => {
  const cases: readonly (readonly [string, RegExp])[] = [
    ['a: 1\n  b: 2\n', /"key:" inside|indentation/],
    ['a: 1\nb 2\n', /job\.yaml:2:1: found no ":" with a space after it/],
    ['a:\n\tb: 1\n', /found a tab; expected spaces/],
    ['a: @b\n', /job\.yaml:1:4: .*"@".*quotes/],
    ['a: 1\nb: 2\na: 3\n', /job\.yaml:3:1: .*duplicate key/],
    ['a: *b\nc: {d: 1}\n', /job\.yaml:1:4: found \*b/],
    ['1: a\n"1": b\n', /job\.yaml:2:1: .*duplicate key/],
    ['a: {b: 1\nc: 2\n', /job\.yaml:2:1: found no closing "\}"/],
    ['a: "b\n', /Missing closing "quote/],
    ['a: !big 1\nb: @c\n', /job\.yaml:1:4: Unresolved tag/],
    [']\n', /job\.yaml:1:1: Unexpected flow-seq-end/],
    ['a: *b\nc: &b 1\n', /job\.yaml:1:4: found \*b; expected an anchor &b before it/],
  ];
  for (const [text, message] of cases) assert.throws(() => read(text), { code: 'JobInvalid', message }, text);
});

test('YAML aliases are resolved, but a file with more than 1000 aliases is rejected', () => {
  assert.deepEqual(read('a: &x [1]\nb: *x\n').value, { a: [1], b: [1] });
  const many = (count: number) => `a: &x 1\nb: [${Array(count).fill('*x').join(', ')}]\n`;
  assert.throws(() => read(many(1001)), /more than 1000 aliases/);
});

const cases: readonly (readonly [what: string, typed: string, plain: string])[] = [
  ['non-breaking spaces in indentation and before a value are normalized', '\u00A0 a:\u00A0b\n', '  a: b\n'],
  ['Unicode spaces in a flow mapping are normalized', '{a:\u00A01,\u3000b:\u00A0[2]}', '{a: 1, b: [2]}'],
  ['a non-breaking space at the end of a line is normalized', 'a: b\u00A0\nc: d', 'a: b \nc: d'],
  ['a non-breaking space inside a file name is preserved', 'a: file:my\u00A0pictures', 'a: file:my\u00A0pictures'],
  ['a non-breaking space inside quotes is preserved', "a: ' \u00A0'\u00A0# b", "a: ' \u00A0'\u00A0# b"],
  ['a non-breaking space after a quoted list item is normalized', "['a',\u00A0'b']", "['a', 'b']"],
  [
    'a non-breaking space is preserved in a quoted string with an apostrophe',
    'a: "it\'s \u00A0b"',
    'a: "it\'s \u00A0b"',
  ],
  ['a non-breaking space after an unquoted apostrophe is normalized', "[it's,\u00A0b]", "[it's, b]"],
  ['thin and wide Unicode spaces are normalized', '-\u2000\u200A\u202F\u205Fa', '-    a'],
  ['whitespace normalization leaves lines without Unicode spaces unchanged', 'a: b\t\r\nc:\u00A0d', 'a: b\t\r\nc: d'],
  ['lone carriage returns are converted to line feeds', 'a: b\rc: d\r\ne: f\n', 'a: b\nc: d\r\ne: f\n'],
];

for (const [what, typed, plain] of cases) {
  test(what, () => {
    assert.equal(normalizeWhitespace(typed), plain);
    assert.equal(typed.length, plain.length);
  });
}
