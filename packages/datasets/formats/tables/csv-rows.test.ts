import assert from 'node:assert/strict';
import { test } from 'node:test';
import { imageModality } from '@thaw/tasks/modalities/images/images.ts';
import { readRows } from './csv-rows.ts';

/** The header, then each row prefixed by its line. Values are separated by slashes. */
async function read(text: string | Buffer, more: Partial<Parameters<typeof readRows>[0]> = {}): Promise<string[]> {
  const source = { file: 'a.csv', field: 'spec.data.source', encoding: undefined, of: imageModality };
  const { header, rows } = await readRows({ ...source, bytes: Buffer.from(text), ...more });
  return [header.join('/'), ...Array.from(rows, ({ line, values }) => `${line}: ${values.join('/')}`)];
}

for (const [what, text, ...expected] of [
  ['a separator declared by sep=', 'sep=:\nfile:kind\na,b:c', 'file/kind', '3: a,b/c'],
  ['the most frequent separator, below an empty line', '\na;b;c,d\n1;2;3', 'a/b/c,d', '3: 1/2/3'],
  ['commas if another separator is equally frequent', 'a,b;c\n1,2', 'a/b;c', '2: 1/2'],
  [
    'the separator that yields path and label columns',
    '"Path";"Label";a,b,c,d\n1;2;3',
    'Path/Label/a,b,c,d',
    '2: 1/2/3',
  ],
  ['a title row padded with empty cells', 'Pets,,\n\npath,label,age\na,b,c', 'path/label/age', '4: a/b/c'],
  ['a note row that starts with a column name', 'Pets\ntext,what it says\ntext,label\na,b', 'text/label', '4: a/b'],
  ['a custom header above a row that looks like a header', ' \na,b\npath,label', 'a/b', '3: path/label'],
  ['one column, whose texts look like headers', 'text\n"text,label"\ntext', 'text', '2: text,label', '3: text'],
  ['trailing empty cells', 'a,b\n1,2,,', 'a/b', '2: 1/2'],
  ['no header, a leading blank line and an uppercase file name', '\nA.PNG cat', 'path/label', '2: A.PNG/cat'],
] as const) {
  test(`a table is read with ${what}`, async () => assert.deepEqual(await read(text), expected));
}

test("the CSV reader drops repeated header rows and the apostrophe that escapes a formula such as '=1", async () => {
  const text = "text,label\n'=1,a\ntext,label";
  assert.deepEqual(await read(text), ['text/label', '2: =1/a']);
});

test('the error for an unreadable table says how to fix it', async () => {
  for (const [text, encoding, message] of [
    [Buffer.from('text\né', 'latin1'), undefined, /^a\.csv: .*set spec\.data\.encoding/],
    [Buffer.from('text\né', 'latin1'), 'shift_jis', /^a\.csv: .*spec\.data\.encoding, which is shift_jis$/],
    ['A.PNG 1 3', undefined, /^a\.csv:1: found "A\.PNG 1 3", a path with 2 labels; .* such as a\.png run$/],
  ] as const)
    await assert.rejects(read(text, { encoding }), { code: 'DataInvalid', message });
});
