// Exact match and F1 agree with the official SQuAD script (as shipped up to transformers 4) on random answers. Its
// values are recorded; UPDATE_GOLDEN=1 installs it and records them again.

import assert from 'node:assert/strict';
import { it } from 'node:test';
import { keyedStream } from '@thaw/common/random/stream.ts';
import { scoreAnswer } from '@thaw/tasks/objectives/question-answering/squad-metrics.ts';
import { recorded } from './recorded.ts';

/** A small vocabulary, so that answers overlap. It has everything that the script strips, and near misses. */
const words = ['the', 'The', 'a', 'an', 'Ada', 'ada', 'ada’s', 'theatre', 'co-op', 'coop', 'U.S.', 'us', '(1815)', '1815', '—', '-', 'Ünal', 'ünal,', 'a_b', 'é\u0301a', 'a–b', '🙂']; // biome-ignore format: a list
const blanks = [' ', ' ', ' ', '  ', '\n', '\u00a0', ''];

interface Drawn {
  readonly answer: string;
  readonly right: readonly string[];
}

function drawnCase(place: number): Drawn {
  const stream = keyedStream(11, 'initialise', 'answers', place);
  const text = (): string =>
    Array.from({ length: stream.below(5) }, () => `${words[stream.below(words.length)]}${blanks[stream.below(blanks.length)]}`).join(''); // biome-ignore format: one chain
  return { answer: text(), right: Array.from({ length: stream.below(4) }, text) };
}

const drawn = Array.from({ length: 2000 }, (_, place) => drawnCase(place));
const golden = await recorded<(readonly [exact: number, f1: number])[]>('answers', drawn, ['transformers==4.57.1']);

it('exact match and F1 agree with the SQuAD script', () => {
  assert.equal(golden.length, drawn.length);
  for (const [place, [exact, f1]] of golden.entries()) {
    const { answer, right } = drawn[place] as Drawn;
    const found = scoreAnswer(answer, right);
    assert.equal(found.exact, exact, JSON.stringify(drawn[place]));
    assert.ok(Math.abs(found.f1 - f1) < 1e-12, `${JSON.stringify(drawn[place])}: ${found.f1}; expected ${f1}`);
  }
  const kinds = new Set(golden.map(([exact, f1]) => `${exact} ${f1 > 0}`));
  assert.deepEqual([...kinds].sort(), ['0 false', '0 true', '1 true']);
});
