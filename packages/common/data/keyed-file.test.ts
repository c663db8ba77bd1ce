import assert from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import path from 'node:path';
import { test } from 'node:test';
import { temporaryFolder } from '../../../test/support/fixtures/temporary-folder.ts';
import { KeyedFile } from './keyed-file.ts';

test('an on-disk key-value cache shared by two writers returns the latest value of each key', async (context) => {
  const file = path.join(await temporaryFolder(context), 'new', 'entries');
  const [one, other] = [new KeyedFile(file), new KeyedFile(file)];
  one.set('a', 1);
  other.set('b', ['Löwe 猫\n\u2028']);
  one.set('a', 2);
  const reopened = new KeyedFile(file);
  assert.deepEqual([reopened.get('a'), reopened.get('b'), reopened.get('c')], [2, ['Löwe 猫\n\u2028'], undefined]);
});

test('an on-disk key-value cache ignores an entry that was only partly written', async (context) => {
  const file = path.join(await temporaryFolder(context), 'entries');
  const line = 'b 12.5';
  for (let length = 1; length <= line.length; length++) {
    await writeFile(file, `a 1\n${line.slice(0, length)}`);
    assert.equal(new KeyedFile(file).get('b'), undefined);
    new KeyedFile(file).set('3', 4);
    assert.deepEqual([new KeyedFile(file).get('a'), new KeyedFile(file).get('b')], [1, undefined]);
  }
});

test('an on-disk key-value cache holds new entries in memory if its file cannot be written', async (context) => {
  const entries = new KeyedFile(await temporaryFolder(context));
  entries.set('a', 1);
  assert.equal(entries.get('a'), 1);
});
