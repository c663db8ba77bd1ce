import assert from 'node:assert/strict';
import { test } from 'node:test';
import { CountList, DigestColumn, PieceList, TextList, textColumn } from './columns.ts';

const texts = ['a/1.png', '', 'Ä/ж/猫.png', '🙂', 'a/1.png'];
const column = textColumn(texts, (text) => text);

test('a packed string column supports length, iteration and at() like an array', () => {
  assert.equal(column.length, texts.length);
  assert.deepEqual([...column], texts);
  assert.deepEqual(
    [column.at(2), column.at(0), column.at(5), column.at(-5)],
    [texts[2], texts[0], undefined, texts[0]],
  );
});

test('string columns with different entries are unequal, even if the concatenated text is identical', () => {
  const equals = (others: string[]): boolean => column.equals(textColumn(others, (text) => text));
  assert.deepEqual([equals(texts), equals(['a/1.pn', 'g', ...texts.slice(2)])], [true, false]);
  assert.equal(equals(['b/1.png', ...texts.slice(1)]), false);
});

test('a packed array of hashes can return selected entries, shortened to a given length', () => {
  const digests = new DigestColumn(Buffer.from('00112233445566778899aabb', 'hex'), 8);
  assert.deepEqual([...digests], ['00112233', '44556677', '8899aabb']);
  assert.deepEqual([...digests.pick(Uint32Array.of(2, 0), 4)], ['8899', '0011']);
  assert.deepEqual([digests.at(3), digests.at(-1), digests.at(-4)], [undefined, '8899aabb', undefined]);
});

test('a growable array returns every appended integer, string or buffer by index', () => {
  const [counts, names, pieces] = [new CountList(), new TextList(), new PieceList()];
  for (let i = 0; i < 1000; i++) {
    counts.push(i);
    names.push(`${i}é`);
    pieces.push(Uint8Array.of(i % 256, 7).subarray(0, 1 + (i % 2)));
  }
  assert.deepEqual([counts.length, counts.at(0), counts.at(999), counts.at(1000)], [1000, 0, 999, undefined]);
  assert.deepEqual(
    [names.at(0), names.at(999), names.at(1000), names.packed().at(-1)],
    ['0é', '999é', undefined, '999é'],
  );
  assert.deepEqual(
    [[...(pieces.at(0) ?? [])], [...(pieces.at(999) ?? [])], pieces.at(1000)],
    [[0], [231, 7], undefined],
  );
  assert.deepEqual([...(pieces.packed().at(-1) ?? [])], [231, 7]);
  assert.equal(
    [...counts].reduce((sum, one) => sum + one, 0),
    499_500,
  );
});

test('strings are sorted stably by their UTF-8 bytes', () => {
  const list = new TextList();
  // In UTF-16 the emoji would sort before the last character.
  for (const text of ['b', '🙂', 'a', '\uFF5E', 'b', '']) list.push(text);
  assert.deepEqual([...list.order()], [5, 2, 0, 4, 3, 1]);
});

test('a growable array keeps its earlier entries when a very long buffer is appended', () => {
  const [pieces, long] = [new PieceList(), '猫'.repeat(2000)];
  for (const text of ['a', long]) pieces.push(Buffer.from(text));
  const packed = pieces.packed();
  assert.deepEqual([...Array.from(packed, String), packed.at(2)], ['a', long, undefined]);
  assert.equal(textColumn([long], (text) => text).at(0), long);
});
