import assert from 'node:assert/strict';
import { createInterface } from 'node:readline';
import { PassThrough } from 'node:stream';
import { after, it } from 'node:test';
import { fc } from '../../test/support/fast-check.ts';
import { displayWidth, padToWidth, plainText, startWithin, wrapText } from './display-width.ts';

const anyText = fc.string({ unit: 'grapheme', maxLength: 40 }).map(plainText);

// Node's own measure, which readline places the cursor by.
const line = createInterface({ input: new PassThrough(), output: new PassThrough() });
after(() => line.close());
function nodeWidth(text: string): number {
  line.setPrompt(text);
  return line.getCursorPos().cols;
}

for (const [text, width] of [
  ['loss 0.4312', 11],
  ['naïve', 5],
  ['e\u0301', 1],
  ['模型', 4],
  ['한국', 4],
  ['ｗｉｄｅ', 8],
  ['━─▁█…–', 6],
  ['🚀', 2],
  ['\u{20000}\u{17000}\u{1b000}', 6],
  ['❤\ufe0f', 2],
] as const) {
  it(`the display width of ${JSON.stringify(text)} is ${width} cells`, () => {
    assert.equal(displayWidth(text), width);
  });
}

it("the display width is never less than the width that Node's readline measures", () => {
  // Node normalizes first, which splits a few musical symbols into parts that it counts separately.
  const unsplit = anyText.filter((text) => !/[\u{1d15e}-\u{1d1c0}]/u.test(text));
  fc.assert(
    fc.property(unsplit, (text) => assert.ok(displayWidth(text) >= nodeWidth(text))),
    { numRuns: 2000 },
  );
});

it("the display width matches Node's for every assigned character of the Basic Multilingual Plane", () => {
  const different: string[] = [];
  for (let code = 0x20; code < 0xfffe; code++) {
    const text = String.fromCharCode(code);
    const assigned = !/[\p{Cn}\p{Cs}\p{Co}]/u.test(text) && plainText(text) === text && text !== '\ufe0f';
    // Vowels and tails of Hangul syllables take no cell after a lead; alone, terminals differ.
    const conjoining = code >= 0x1160 && code <= 0x11ff;
    if (assigned && !conjoining && displayWidth(text) !== nodeWidth(text)) different.push(code.toString(16));
  }
  assert.deepEqual(different, []);
});

for (const [text, plain] of [
  ['a\tb\r\nc', 'a b  c'],
  ['\x1b[31mred\x1b[0m', 'red'],
  ['\x1b]0;title\x07x', 'x'],
  ['\x1b]8;;http://x\x1b\\link', 'link'],
  ['\x1b7up\x1b[2J\x1b[H', 'up'],
  ['abc\u202ecba', 'abccba'],
  ['bell\x07', 'bell '],
] as const) {
  it(`plainText removes the control codes from ${JSON.stringify(text)}`, () => {
    assert.equal(plainText(text), plain);
  });
}

it('plainText removes all control characters from any input', () => {
  fc.assert(fc.property(fc.string({ unit: 'binary' }), (text) => assert.doesNotMatch(plainText(text), /\p{Cc}/u)));
});

it('truncating text to a terminal width never splits a grapheme', () => {
  assert.equal(startWithin('模型模型', 5), '模型');
  assert.equal(startWithin('e\u0301e\u0301e\u0301', 2), 'e\u0301e\u0301');
  assert.equal(startWithin('🚀', 1), '');
  assert.equal(startWithin('abc', 9), 'abc');
});

it('padding text to a terminal width counts a CJK character as two cells', () => {
  assert.equal(padToWidth('模', 4), '模  ');
  assert.equal(padToWidth('long', 2), 'long');
});

it('text wrapping breaks at spaces, and splits only words that are longer than a line', () => {
  assert.deepEqual(wrapText('one two three', 7), ['one two', 'three']);
  assert.deepEqual(wrapText('a sha256:123456', 8), ['a', 'sha256:1', '23456']);
  assert.deepEqual(wrapText('a 1234 56789012', 4), ['a', '1234', '5678', '9012']);
  assert.deepEqual(wrapText('模', 1), ['…']);
  fc.assert(
    fc.property(anyText, fc.integer({ min: 2, max: 30 }), (text, width) => {
      const lines = wrapText(text, width);
      for (const one of lines) assert.ok(displayWidth(one) <= width, `${one} is over ${width}`);
      const narrow = lines.every((one) => !one.includes('…')) || text.includes('…');
      if (narrow) assert.equal(lines.join('').replaceAll(' ', ''), text.replaceAll(' ', ''));
    }),
  );
});
