import assert from 'node:assert/strict';
import { test } from 'node:test';
import { scoreAnswer } from './squad-metrics.ts';

const cases: readonly (readonly [what: string, answer: string, right: readonly string[], exact: number, f1: number])[] =
  [
    ['capitals and blanks do not count', ' Ada\u00A0\tBYRON ', ['ada Byron'], 1, 1],
    ['articles do not count', 'An apple a day, the doctor', ['apple day doctor'], 1, 1],
    ['a part of a word is no article', 'theme éa 2a', ['me é 2'], 0, 0],
    ['the punctuation of ASCII does not count', 'b!/c:@d[`e{~f', ['bcdef'], 1, 1],
    ['other punctuation counts', '«Ada»', ['Ada'], 0, 0],
    ['words in another order are all there, and not exact', 'Byron Ada', ['Ada Byron'], 0, 1],
    ['a word is right as often as the right answer has it', 'no no no', ['no way'], 0, 2 / 5],
    ['the nearest right answer counts', 'Ada', ['Lord Byron', 'Ada Byron', 'Ada King Byron'], 0, 2 / 3],
    ['any right answer is exact', 'Ada', ['Byron', 'Ada'], 1, 1],
    ['no answer is right where the text has none', '', [], 1, 1],
    ['an answer is wrong where the text has none', 'Ada', [], 0, 0],
    ['a right answer without words does not excuse giving none', '', ['the', 'Ada'], 0, 0],
  ];

for (const [what, answer, right, exact, f1] of cases) {
  test(what, () => assert.deepEqual(scoreAnswer(answer, right), { exact, f1 }));
}
