import assert from 'node:assert/strict';
import { it } from 'node:test';
import { markdownCode, markdownText } from './markdown-text.ts';

for (const [name, written] of [
  ['cat 1', 'cat 1'],
  ['<img src=x onerror=alert(1)>', '\\<img src=x onerror=alert(1)\\>'],
  ['![pixel](x.png)', '!\\[pixel\\](x.png)'],
  ['*bold* ~~no~~ `c` $x$ &lt;', '\\*bold\\* \\~\\~no\\~\\~ \\`c\\` \\$x\\$ \\&lt;'],
  ['a|b\n# c\x1b[31m', 'a\\|b # c \\[31m'],
  [' _a_\\\u2028\u2066b\u200f ', '\\_a\\_\\\\ b'],
  ['a\u202eb', 'ab'],
] as const) {
  it(`Markdown escaping turns ${JSON.stringify(name)} into literal text`, () =>
    assert.equal(markdownText(name), written));
}

it('Markdown inline code escapes pipes and backticks, so that table cells and code spans stay intact', () => {
  assert.deepEqual(['head/**', 'a|b', 'a`b'].map(markdownCode), ['`head/**`', '`a\\|b`', 'a\\`b']);
});
