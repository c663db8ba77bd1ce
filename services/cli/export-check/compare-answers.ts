// Finds the first position at which a runtime differs from Thaw, and the cause. Pure.
//
// Runtimes round differently, so they may break a near tie differently. Comparing only tokens would raise false alarms
// there, and would miss wrong weights that still select the same tokens. Thaw therefore scores the runtime's output
// with teacher forcing, and the top log-probabilities are compared at every position, including after a tie.

import type { Difference } from '@thaw/common/results/export-check.ts';
import type { HeldOutQuestion } from '@thaw/common/results/held-out-questions.ts';
import type { Likeliest } from '@thaw/trainer/generation/likeliest-tokens.ts';
import type { ProgramAnswer } from './export-program.ts';

/** Rounding tolerance for a log-probability: about 2% of the probability. */
const roundingMax = 0.02;

export interface Reading {
  /** Decodes tokens, skipping special tokens. */
  decode(tokens: readonly number[]): string;
  /** Thaw's stop tokens. */
  readonly ends: readonly number[];
}

type Found = Omit<Difference, 'question'>;

/** Returns the first difference in the prompt tokens, or null. */
export function compareQuestion(own: HeldOutQuestion, other: ProgramAnswer, reading: Reading): Found | null {
  const place = firstDifference(own.tokens, other.question);
  if (place === null) return null;
  const [found = null, expected = null] = [other.question[place], own.tokens[place]];
  const tokens = `found ${shown(found, reading)}; expected ${shown(expected, reading)}`;
  const said = { place: place + 1, found, expected, message: `token ${place + 1} of the prompt: ${tokens}` };
  // A runtime may omit the BOS token from the rendered text and let its tokenizer add it.
  const begin = /^<[^<>\s]+>/.exec(own.text)?.[0] ?? '';
  const isLeft = other.question[0] === own.tokens[0] && !other.text.startsWith(begin);
  const text = isLeft ? begin + other.text : other.text;
  const sign = firstDifference(own.text, text);
  if (sign === null) return { ...said, fault: 'tokenizer', message: `${said.message}, although the text is identical` };
  const near = (whole: string): string => JSON.stringify(whole.slice(Math.max(0, sign - 20), sign + 20));
  return {
    ...said,
    fault: 'template',
    message: `${said.message}; the template renders ${near(text)} instead of ${near(own.text)}`,
  };
}

export interface ComparedAnswer {
  readonly ties: number;
  readonly largestDifference: number;
  readonly difference: Found | null;
}

/** `own` contains Thaw's top tokens at each position of the runtime's output. */
export function compareAnswer(own: readonly Likeliest[], other: ProgramAnswer, reading: Reading): ComparedAnswer {
  const places = other.answer.map((found, place) => {
    const here = own[place] ?? [];
    const [expected = null, best = 0] = here[0] ?? [];
    const behind = best - (here.find(([token]) => token === found)?.[1] ?? Number.NEGATIVE_INFINITY);
    const apart = distance(here, other.likeliest[place] ?? []);
    // Each of two tokens may be off, in opposite directions.
    const isRounding = apart <= roundingMax && behind <= 2 * roundingMax;
    return { place: place + 1, found, expected, apart, isRounding };
  });
  const ties = places.filter(({ found, expected, isRounding }) => found !== expected && isRounding).length;
  const largestDifference = Math.max(0, ...places.map(({ apart }) => apart));
  const wrong = places.find(({ isRounding }) => !isRounding);
  if (!wrong) return { ties, largestDifference, difference: compareEnd(other, reading) };
  const { place, found, expected, apart } = wrong;
  const how =
    found === expected
      ? `found ${shown(found, reading)} as expected, but log-probabilities ${apart.toPrecision(2)} apart; expected at most ${roundingMax}`
      : `found ${shown(found, reading)}; expected ${shown(expected, reading)}`;
  const message = `token ${place} of the output: ${how}`;
  return { ties, largestDifference, difference: { fault: 'weights', place, found, expected, message } };
}

function compareEnd({ answer, isEnded }: ProgramAnswer, reading: Reading): Found | null {
  const end = answer.findIndex((token) => reading.ends.includes(token));
  const last = answer.at(-1) ?? null;
  if (end >= 0 && (end < answer.length - 1 || isEnded === false)) {
    const message = `token ${end + 1} of the output: generation continues after ${shown(answer[end] ?? null, reading)}; expected it to stop`;
    return { fault: 'ends', place: end + 2, found: answer[end + 1] ?? null, expected: null, message };
  }
  // llama.cpp stops at certain special tokens by name, regardless of the file's metadata.
  if (!isEnded || last === null || end >= 0 || reading.decode([last]) === '') return null;
  const message = `token ${answer.length} of the output: generation stops at ${shown(last, reading)}; expected more tokens`;
  return { fault: 'ends', place: answer.length, found: null, expected: last, message };
}

/**
 * Returns the largest log-probability difference between two top-k lists. A token missing from a list is at most as
 * likely as that list's last entry.
 */
function distance(one: Likeliest, other: Likeliest): number {
  const beyond = (from: Likeliest, to: Likeliest): number[] =>
    from.map(([token, value]) => value - ((to.find(([id]) => id === token) ?? to.at(-1))?.[1] ?? value));
  return Math.max(0, ...beyond(one, other), ...beyond(other, one));
}

function firstDifference<T>(one: ArrayLike<T>, other: ArrayLike<T>): number | null {
  for (let place = 0; place < Math.max(one.length, other.length); place++) {
    if (one[place] !== other[place]) return place;
  }
  return null;
}

function shown(token: number | null, { decode }: Reading): string {
  if (token === null) return 'none';
  const text = decode([token]);
  return text === '' ? `the special token ${token}` : `${JSON.stringify(text)} (${token})`;
}
