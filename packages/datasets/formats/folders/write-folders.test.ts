import assert from 'node:assert/strict';
import { test } from 'node:test';
import { folderWriter } from './class-folder.ts';

const locationOf = (name: string) =>
  folderWriter.copyTo?.({ name: 'x/1.png', doubt: 0, label: { kind: 'classes', name, score: 1 } });

test('export to class folders rejects a class name that is not a valid folder name', () => {
  assert.deepEqual(['cat', '...', '.22'].map(locationOf), ['cat/x/1.png', '.../x/1.png', '.22/x/1.png']);
  for (const name of ['a/b', 'a\\b', 'a\0', '', '.', '..'])
    assert.throws(() => locationOf(name), {
      code: 'NotSupported',
      message: /^--as folders: .*folder name/,
    });
});
