import assert from 'node:assert/strict';
import { test } from 'node:test';
import { scoreAnswer } from './squad-metrics.ts';

const cases: readonly (readonly [what: string, answer: string, right: readonly string[], exact: number, f1: number])[] =
  [
    ['SQuAD scoring ignores case and extra whitespace', ' Ada\u00A0\tBYRON ', ['ada Byron'], 1, 1],
    ['SQuAD scoring ignores articles', 'An apple a day, the doctor', ['apple day doctor'], 1, 1],
    ['SQuAD scoring does not strip articles inside words', 'theme éa 2a', ['me é 2'], 0, 0],
    ['SQuAD scoring ignores ASCII punctuation', 'b!/c:@d[`e{~f', ['bcdef'], 1, 1],
    ['SQuAD scoring keeps non-ASCII punctuation', '«Ada»', ['Ada'], 0, 0],
    ['reordered answer words give an F1 of 1 but no exact match', 'Byron Ada', ['Ada Byron'], 0, 1],
    ['answer F1 counts a repeated word only as often as the reference has it', 'no no no', ['no way'], 0, 2 / 5],
    ['answer F1 uses the best-matching reference', 'Ada', ['Lord Byron', 'Ada Byron', 'Ada King Byron'], 0, 2 / 3],
    ['matching any reference answer is an exact match', 'Ada', ['Byron', 'Ada'], 1, 1],
    ['an empty prediction is correct for an unanswerable question', '', [], 1, 1],
    ['a non-empty prediction is wrong for an unanswerable question', 'Ada', [], 0, 0],
    ['an empty prediction does not match a reference that normalizes to nothing', '', ['the', 'Ada'], 0, 0],
  ];

for (const [what, answer, right, exact, f1] of cases) {
  test(what, () => assert.deepEqual(scoreAnswer(answer, right), { exact, f1 }));
}
