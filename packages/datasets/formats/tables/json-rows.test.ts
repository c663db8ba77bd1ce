import assert from 'node:assert/strict';
import { test } from 'node:test';
import { objectsOf } from '../records/json-objects.ts';
import { objectRows, structureText } from './json-rows.ts';
import { taskColumns } from './label-studio-tasks.ts';

test('an empty or all-null JSON object is still read as a row', () => {
  for (const text of ['\n {"a": null}\n{}', '\n [{"a": null},\n{}]']) {
    assert.deepEqual(
      [...objectsOf(text, 'a')],
      [
        { object: { a: null }, line: 2 },
        { object: {}, line: 3 },
      ],
    );
  }
});

test('a JSONL line that is not an object is rejected, quoting its first 40 characters', () => {
  for (const [line, shown] of [
    ['[1]', '[1]'],
    ['null', 'null'],
    ['1'.repeat(40), '1'.repeat(40)],
    ['1'.repeat(41), `${'1'.repeat(40)}…`],
  ]) {
    assert.throws(() => [...objectsOf(`{}\n${line}`, 'a', { expected: 'expected more' })], {
      message: `a:2: found ${shown}, which is not a sample; expected more`,
    });
  }
});

test('JSON numbers and booleans are converted to string cells, and null to an empty cell', () => {
  const { header, rows, labelForm } = objectRows('{"a": 1.5, "b": false, "c": null}', { file: 'a' });
  assert.deepEqual(
    [header, [...rows], labelForm],
    [['a', 'b', 'c'], [{ values: ['1.5', 'false', ''], line: 1 }], 'doccano'],
  );
});

test('a Label Studio JSON export is recognized and read as text and label columns', () => {
  const text = '{"data": {"text": "Hi"}, "annotations": []}';
  const { header, labelForm } = objectRows(text, { file: 'a' });
  assert.deepEqual([header, labelForm], [['text', 'label'], 'labelstudio']);
});

test("a Label Studio annotation of type choices, rating or number becomes the sample's label", () => {
  const others = [
    null,
    { from_name: 'note', type: 'textarea', value: { textarea: 'a' } },
    { from_name: 'x', type: 'rating' },
  ];
  const columnsOf = (result: unknown) => taskColumns({ data: { text: 'Hi' }, annotations: [null, { result }] });
  for (const type of ['choices', 'rating', 'number']) {
    assert.deepEqual(columnsOf([...others, { from_name: 'mood', type, value: { [type]: 4 } }]), {
      text: 'Hi',
      mood: 4,
      label: 4,
    });
  }
  assert.deepEqual(columnsOf(undefined), { text: 'Hi', label: [] });
  for (const row of [{ data: { text: 'Hi' } }, { data: [], annotations: [] }, { data: null, annotations: [] }])
    assert.equal(taskColumns(row), row);
});

test('an error message abbreviates a long JSON array or object to its first three entries', () => {
  for (const [value, expected] of [
    [{ a: 1, b: 1, c: 1, d: 1 }, 'an object with a, b, c'],
    [[], 'an empty list'],
    [[1, 2, 3], 'a list of 3 values ("1", "2", "3")'],
    [[1, 2, 3, 4], 'a list of 4 values ("1", "2", "3", …)'],
    [[1, {}], 'a list of 2 objects'],
  ] as const)
    assert.equal(structureText(value), expected);
});

test('a truncated multi-line JSON object is reported at its first line', () => {
  assert.deepEqual([...objectsOf('{\n"a": [1]\n}', 'a')], [{ object: { a: [1] }, line: 1 }]);
  assert.throws(() => [...objectsOf('[\n{"a":\n1', 'a')], { message: /^a:2: .*truncated/ });
});
