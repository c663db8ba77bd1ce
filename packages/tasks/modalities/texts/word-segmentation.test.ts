import assert from 'node:assert/strict';
import { test } from 'node:test';
import { isUnspaced, isWithinWord, wordsIn } from './word-segmentation.ts';

test('word segmentation makes each symbol and each Chinese or Thai character a separate word', () => {
  for (const [text, words] of [
    ['B2b, cafe\u0301s?!', 'B2b , cafe\u0301s ? !'],
    ['ab北京のカナcd', 'ab 北 京 の カ ナ cd'],
    ['กินດີកខကခ', 'กิ น ດີ ក ខ က ခ'],
    ['서울 🙂🙂', '서울 🙂 🙂'],
  ] as const) {
    assert.equal(
      wordsIn(text)
        .map(({ start, end }) => text.slice(start, end))
        .join(' '),
      words,
    );
  }
});

test('there is no word boundary between two Latin letters, or between a letter and its combining accent', () => {
  for (const [text, within] of [
    ['abc de.', [1, 2, 5]],
    ['e\u0301 北京a', [1]],
    ['. 𝐀𝐁', [4]],
  ] as const) {
    const places = Array.from({ length: text.length + 3 }, (_, i) => i - 1);
    assert.deepEqual(
      places.filter((index) => isWithinWord(text, index)),
      within,
    );
  }
});

test('Chinese and Thai letters count as scripts without spaces; punctuation, Latin and Hangul do not', () => {
  assert.deepEqual(['北', 'ก', 'a', '。', '서', undefined].filter(isUnspaced), ['北', 'ก']);
});
