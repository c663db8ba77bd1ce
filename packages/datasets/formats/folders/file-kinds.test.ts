import assert from 'node:assert/strict';
import { test } from 'node:test';
import { fileKinds } from './file-kinds.ts';

test("the summary of a folder's contents counts files by extension, most frequent first", () => {
  assert.equal(
    fileKinds(['a.HEIC', 'b.heic', 'c', 'd.gif', 'e.gif', 'f.gif']),
    '3 .gif, 2 .HEIC, 1 without an extension',
  );
  assert.equal(fileKinds(['a.HEIC', 'b.heic', 'c.Heic']), '3 .HEIC');
  const kinds = (count: number) => Array.from({ length: count }, (_, i) => `a.x${i}`);
  assert.doesNotMatch(fileKinds(kinds(5)), /other types/);
  assert.match(fileKinds(kinds(7)), /^1 \.x0, .*1 \.x4 and 2 other types$/);
});
