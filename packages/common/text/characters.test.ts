import assert from 'node:assert/strict';
import { test } from 'node:test';
import { charactersIn, hasAmbiguousOffsets, offsetConventions, offsetConverter } from './characters.ts';

const [family, windows] = ['👩‍👩‍👧', 'a\r\n'];

test('code point, UTF-16 and grapheme offsets are converted to string indices', () => {
  const text = `${windows}🙂 ${family} e\u0301 Ann`;
  const places = { characters: 14, units: 18, letters: 8, plainCharacters: 13, plainUnits: 17 };
  assert.equal(charactersIn(text), 14 + 3);
  for (const counting of offsetConventions) {
    const indexOf = offsetConverter(text, counting);
    assert.equal(indexOf(places[counting]), text.indexOf('Ann'), counting);
    assert.equal(indexOf(places[counting] + 3), text.length, counting);
    assert.equal(indexOf(places[counting] + 4), undefined, counting);
    assert.equal(offsetConverter(text, counting, true)(places[counting]), text.indexOf('Ann') - 1, counting);
  }
});

test('all offset conventions agree for a text without emoji or CRLF', () => {
  assert.ok(!hasAmbiguousOffsets('Grüße,\nAnn') && hasAmbiguousOffsets(windows) && hasAmbiguousOffsets('🙂'));
  assert.deepEqual([-1, 0, 3, 4].map(offsetConverter('Ann', 'letters')), [undefined, 0, 3, undefined]);
});

test('a letter with a combining mark counts as one grapheme but as two code points in text offsets', () => {
  for (const joined of ['e\u0301', 'a\u200D', '\u1100\u1161']) {
    const second = (['letters', 'characters'] as const).map((counting) => offsetConverter(`${joined}x`, counting)(1));
    assert.deepEqual([hasAmbiguousOffsets(joined), second], [true, [2, 1]], joined);
  }
});

test('character offsets are converted correctly in a text that mixes LF and CRLF line endings', () => {
  assert.equal(offsetConverter(`b\n${windows}Ann`, 'plainCharacters')(4), 5);
});
