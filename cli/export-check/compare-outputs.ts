// Finds the first position at which a runtime differs from Thaw, and the cause. Pure.
//
// Runtimes round differently, so they may break a near tie differently. Comparing only tokens would raise false alarms
// there, and would miss wrong weights that still select the same tokens. Thaw therefore scores the runtime's output
// with teacher forcing, and the top log-probabilities are compared at every position, including after a tie.

import type { TopLogprobs } from '@thaw/engine/text-generation/top-logprobs.ts';
import type { Difference } from '@thaw/results/export-check.ts';
import type { HeldOutQuestion } from '@thaw/tasks/modalities/texts/held-out-questions.ts';
import type { RuntimeOutput } from './export-runtime.ts';

/** Rounding tolerance for a log-probability: about 2% of the probability. */
const roundingMax = 0.02;

export interface TokenDecoder {
  /** Decodes tokens, skipping special tokens. */
  decode(tokens: readonly number[]): string;
  /** Thaw's stop tokens. */
  readonly ends: readonly number[];
}

type Found = Omit<Difference, 'question'>;

/** Returns the first difference in the prompt tokens, or null. */
export function comparePrompt(reference: HeldOutQuestion, other: RuntimeOutput, decoder: TokenDecoder): Found | null {
  const position = firstDifference(reference.tokens, other.question);
  if (position === null) return null;
  const [found = null, expected = null] = [other.question[position], reference.tokens[position]];
  const tokens = `found ${shown(found, decoder)}; expected ${shown(expected, decoder)}`;
  const mismatch = { place: position + 1, found, expected, message: `token ${position + 1} of the prompt: ${tokens}` };
  // A runtime may omit the BOS token from the rendered text and let its tokenizer add it.
  const bosText = /^<[^<>\s]+>/.exec(reference.text)?.[0] ?? '';
  const omitsBos = other.question[0] === reference.tokens[0] && !other.text.startsWith(bosText);
  const text = omitsBos ? bosText + other.text : other.text;
  const offset = firstDifference(reference.text, text);
  if (offset === null)
    return { ...mismatch, fault: 'tokenizer', message: `${mismatch.message}, although the text is identical` };
  const excerpt = (whole: string): string => JSON.stringify(whole.slice(Math.max(0, offset - 20), offset + 20));
  return {
    ...mismatch,
    fault: 'template',
    message: `${mismatch.message}; the template renders ${excerpt(text)} instead of ${excerpt(reference.text)}`,
  };
}

export interface ComparedOutput {
  /** Number of positions at which the runtime chose another token within the rounding tolerance. */
  readonly ties: number;
  /** The largest log-probability difference at any position. */
  readonly largestDifference: number;
  /** The first mismatch that rounding does not explain, or null. */
  readonly difference: Found | null;
}

/** Compares the generated tokens. `reference` contains Thaw's top tokens at each position of the runtime's output. */
export function compareOutput(
  reference: readonly TopLogprobs[],
  other: RuntimeOutput,
  decoder: TokenDecoder,
): ComparedOutput {
  const positions = other.answer.map((found, position) => {
    const referenceTop = reference[position] ?? [];
    const [expected = null, best = 0] = referenceTop[0] ?? [];
    const gap = best - (referenceTop.find(([token]) => token === found)?.[1] ?? Number.NEGATIVE_INFINITY);
    const apart = distance(referenceTop, other.likeliest[position] ?? []);
    // Each of two tokens may be off, in opposite directions.
    const isRounding = apart <= roundingMax && gap <= 2 * roundingMax;
    return { place: position + 1, found, expected, apart, isRounding };
  });
  const ties = positions.filter(({ found, expected, isRounding }) => found !== expected && isRounding).length;
  const largestDifference = Math.max(0, ...positions.map(({ apart }) => apart));
  const wrong = positions.find(({ isRounding }) => !isRounding);
  if (!wrong) return { ties, largestDifference, difference: compareEnd(other, decoder) };
  const { place: position, found, expected, apart } = wrong;
  const how =
    found === expected
      ? `found ${shown(found, decoder)} as expected, but log-probabilities ${apart.toPrecision(2)} apart; expected at most ${roundingMax}`
      : `found ${shown(found, decoder)}; expected ${shown(expected, decoder)}`;
  const message = `token ${position} of the output: ${how}`;
  return { ties, largestDifference, difference: { fault: 'weights', place: position, found, expected, message } };
}

function compareEnd({ answer, isEnded }: RuntimeOutput, decoder: TokenDecoder): Found | null {
  const end = answer.findIndex((token) => decoder.ends.includes(token));
  const last = answer.at(-1) ?? null;
  if (end >= 0 && (end < answer.length - 1 || isEnded === false)) {
    const message = `token ${end + 1} of the output: generation continues after ${shown(answer[end] ?? null, decoder)}; expected it to stop`;
    return { fault: 'ends', place: end + 2, found: answer[end + 1] ?? null, expected: null, message };
  }
  // llama.cpp stops at certain special tokens by name, regardless of the file's metadata.
  if (!isEnded || last === null || end >= 0 || decoder.decode([last]) === '') return null;
  const message = `token ${answer.length} of the output: generation stops at ${shown(last, decoder)}; expected more tokens`;
  return { fault: 'ends', place: answer.length, found: null, expected: last, message };
}

/**
 * Returns the largest log-probability difference between two top-k lists. A token missing from a list is at most as
 * likely as that list's last entry.
 */
function distance(one: TopLogprobs, other: TopLogprobs): number {
  const differences = (from: TopLogprobs, to: TopLogprobs): number[] =>
    from.map(([token, value]) => value - ((to.find(([id]) => id === token) ?? to.at(-1))?.[1] ?? value));
  return Math.max(0, ...differences(one, other), ...differences(other, one));
}

function firstDifference<T>(one: ArrayLike<T>, other: ArrayLike<T>): number | null {
  for (let position = 0; position < Math.max(one.length, other.length); position++) {
    if (one[position] !== other[position]) return position;
  }
  return null;
}

function shown(token: number | null, { decode }: TokenDecoder): string {
  if (token === null) return 'none';
  const text = decode([token]);
  return text === '' ? `the special token ${token}` : `${JSON.stringify(text)} (${token})`;
}
