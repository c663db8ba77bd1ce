import assert from 'node:assert/strict';
import { it } from 'node:test';
import { fc } from '../../test/support/fast-check.ts';
import { fitLine, type Line, line, lineWidth, paint, type Style, span, truncateLine } from './styled-line.ts';

const anyStyle = fc.constantFrom<Style>('plain', 'bold', 'dim', 'good', 'warning', 'bad');
const anyLine = fc.array(fc.tuple(fc.string({ unit: 'grapheme', maxLength: 12 }), anyStyle), { maxLength: 5 });
const textOf = (spans: Line): string => paint(spans, false);

it('a truncated line fits the width, keeps a prefix of the text and ends with an ellipsis', () => {
  fc.assert(
    fc.property(anyLine, fc.integer({ min: 1, max: 40 }), (parts, width) => {
      const whole = parts.map(([text, style]) => span(text, style));
      const cut = truncateLine(whole, width);
      assert.ok(lineWidth(cut) <= width);
      if (lineWidth(whole) <= width) assert.deepEqual(cut, whole);
      else assert.ok(textOf(cut).endsWith('…') && textOf(whole).startsWith(textOf(cut).slice(0, -1)));
    }),
  );
});

it('a line that mixes text styles is truncated to the terminal width', () => {
  const spans = [span('stage ', 'bold'), span('模型 epoch')];
  assert.equal(textOf(truncateLine(spans, 9)), 'stage 模…');
  assert.equal(textOf(truncateLine(spans, 6)), 'stage…');
  assert.deepEqual(truncateLine(spans, 16), spans);
});

it('fitLine picks the first variant that fits, or else truncates the last', () => {
  const variants = [line('a long one'), line('shorter'), line('short')];
  assert.deepEqual(
    [10, 9, 6, 3].map((width) => textOf(fitLine(variants, width))),
    ['a long one', 'shorter', 'short', 'sh…'],
  );
});

it('ANSI styles are emitted only if colors are enabled, and are reset after each span', () => {
  const spans = [span('ok', 'good'), span(' fine'), span('', 'bad')];
  assert.equal(paint(spans, true), '\x1b[32mok\x1b[0m fine');
  assert.equal(paint(spans, false), 'ok fine');
});

it('each style maps to its ANSI code: bold, dim, green, yellow or red', () => {
  const codes = { bold: 1, dim: 2, good: 32, warning: 33, bad: 31 };
  for (const [style, code] of Object.entries(codes))
    assert.equal(paint(line('a', style as Style), true), `\x1b[${code}ma\x1b[0m`);
});
