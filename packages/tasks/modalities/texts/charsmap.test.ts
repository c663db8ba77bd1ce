import assert from 'node:assert/strict';
import { test } from 'node:test';
import { openCharsmap, patchCharsmap } from './charsmap.ts';

/** Builds a charsmap that replaces one character of one or two bytes. The last trie node points to the replacement. */
function tableOf(letter: string, text: string): string {
  const [root, second, leaf] = [256, 448, 512];
  const bytes = Buffer.from(letter);
  const units = new Uint32Array(1024);
  units[0] = root << 10;
  for (const [i, byte] of bytes.entries()) {
    const place = (i === 0 ? root : second) ^ byte;
    units[place] = (i === bytes.length - 1 ? ((place ^ leaf) << 10) | 0x100 : (place ^ second) << 10) | byte;
  }
  units[leaf] = 1;
  const length = Buffer.alloc(4);
  length.writeUInt32LE(units.byteLength);
  return Buffer.concat([length, Buffer.from(units.buffer), Buffer.from(`\0${text}\0`)]).toString('base64');
}

test('SentencePiece normalization treats a letter with up to two combining accents as one character', () => {
  const replaced = openCharsmap(tableOf('a', 'æ'));
  assert.equal(replaced('abba, Äther'), 'æbbæ, Äther');
  assert.equal(replaced('a\u0316b'), 'æb');
  assert.equal(replaced('a\u0316\u0317b'), 'æb');
  assert.equal(replaced('a\u0316\u0317\u0318b'), 'æ\u0316\u0317\u0318b');
});

test('a SentencePiece character map is applied even when nested in a Sequence normalizer', () => {
  const normalize = (text: string): string => text;
  const [plain, mapping] = [{ normalize }, { normalize, charsmap: tableOf('a', 'æ') }];
  assert.deepEqual([null, plain, { normalizers: [plain, mapping] }].map(patchCharsmap), [false, false, true]);
  assert.deepEqual([plain.normalize('ab'), mapping.normalize('ab')], ['ab', 'æb']);
});

test('a SentencePiece normalization rule for é leaves è unchanged, despite the same first UTF-8 byte', () => {
  // The second byte of é occupies the root's slot for i, and è has the same first byte.
  assert.equal(openCharsmap(tableOf('é', 'e'))('é è i é\u0316\u0317'), 'e è i e\u0316\u0317');
});
