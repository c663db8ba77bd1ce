// Exact match and word-level F1 against the best reference answer, as in the SQuAD 2.0 script (Rajpurkar et al., 2018).
// Case, punctuation and articles are ignored.

/** The metrics of one answer. `exact` is 1 or 0. */
export interface SquadMetrics {
  readonly exact: number;
  readonly f1: number;
}

/** The punctuation of ASCII, as in Python's string.punctuation. */
const punctuation = /[!-/:-@[-`{-~]/g;
const articles = /(?<![\p{L}\p{N}])(?:an?|the)(?![\p{L}\p{N}])/gu;
/** The whitespace that Python's split() uses. */
const whitespace = /\p{White_Space}+/u;

/** Scores an answer against the references in `right`. Without references, the empty answer is correct. */
export function scoreAnswer(answer: string, right: readonly string[]): SquadMetrics {
  const found = wordsOf(answer);
  const known = right.map(wordsOf).filter(({ length }) => length > 0);
  const metrics = (known.length > 0 ? known : [[]]).map((one) => compare(found, one));
  return { exact: Math.max(...metrics.map(({ exact }) => exact)), f1: Math.max(...metrics.map(({ f1 }) => f1)) };
}

function wordsOf(text: string): string[] {
  const plain = text.toLowerCase().replace(punctuation, '').replace(articles, ' ');
  return plain.split(whitespace).filter((word) => word !== '');
}

function compare(found: readonly string[], right: readonly string[]): SquadMetrics {
  const exact = Number(found.join(' ') === right.join(' '));
  if (found.length === 0 || right.length === 0) return { exact, f1: exact };
  const unmatched = [...right];
  let intersection = 0;
  for (const word of found) {
    const index = unmatched.indexOf(word);
    if (index < 0) continue;
    unmatched.splice(index, 1);
    intersection += 1;
  }
  return { exact, f1: (2 * intersection) / (found.length + right.length) };
}
