// Finds the first place at which a program differs from Thaw, and what is at fault. Pure.
//
// Two programs round otherwise, so that of two tokens that are nearly as likely each may take another one. Tokens alone
// would raise false alarms then, and miss weights that are wrong but still choose the same. So Thaw reads the program's
// answer, and the probabilities of the likeliest tokens are compared at every place, also behind a tie.

import type { Difference } from '@thaw/common/results/export-check.ts';
import type { HeldOutQuestion } from '@thaw/common/results/held-out-questions.ts';
import type { Likeliest } from '@thaw/trainer/generation/likeliest-tokens.ts';
import type { ProgramAnswer } from './export-program.ts';

/** Most that rounding may change the logarithm of a probability: two hundredths of the probability. */
const roundingMax = 0.02;

export interface Reading {
  /** Turns tokens into text, without special ones. */
  decode(tokens: readonly number[]): string;
  /** The tokens at which Thaw ends an answer. */
  readonly ends: readonly number[];
}

type Found = Omit<Difference, 'question'>;

/** The first difference in what the network is given; null where there is none. */
export function compareQuestion(own: HeldOutQuestion, other: ProgramAnswer, reading: Reading): Found | null {
  const place = firstDifference(own.tokens, other.question);
  if (place === null) return null;
  const [found = null, expected = null] = [other.question[place], own.tokens[place]];
  const tokens = `found ${shown(found, reading)}; expected ${shown(expected, reading)}`;
  const said = { place: place + 1, found, expected, message: `token ${place + 1} of the question: ${tokens}` };
  // A program may leave the token that begins a text to its tokenizer, and not write it.
  const begin = /^<[^<>\s]+>/.exec(own.text)?.[0] ?? '';
  const isLeft = other.question[0] === own.tokens[0] && !other.text.startsWith(begin);
  const text = isLeft ? begin + other.text : other.text;
  const sign = firstDifference(own.text, text);
  if (sign === null) return { ...said, fault: 'tokenizer', message: `${said.message}, of the same text` };
  const near = (whole: string): string => JSON.stringify(whole.slice(Math.max(0, sign - 20), sign + 20));
  return { ...said, fault: 'template', message: `${said.message}; it writes ${near(text)} for ${near(own.text)}` };
}

export interface ComparedAnswer {
  readonly ties: number;
  readonly largestDifference: number;
  readonly difference: Found | null;
}

/** `own`: what Thaw finds likeliest at each place of the program's answer. */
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
  const message = `token ${place} of the answer: ${how}`;
  return { ties, largestDifference, difference: { fault: 'weights', place, found, expected, message } };
}

function compareEnd({ answer, isEnded }: ProgramAnswer, reading: Reading): Found | null {
  const end = answer.findIndex((token) => reading.ends.includes(token));
  const last = answer.at(-1) ?? null;
  if (end >= 0 && (end < answer.length - 1 || isEnded === false)) {
    const message = `token ${end + 1} of the answer: it goes on behind ${shown(answer[end] ?? null, reading)}; expected the end`;
    return { fault: 'ends', place: end + 2, found: answer[end + 1] ?? null, expected: null, message };
  }
  // llama.cpp ends at some special tokens by their names, whatever a file says.
  if (!isEnded || last === null || end >= 0 || reading.decode([last]) === '') return null;
  const message = `token ${answer.length} of the answer: it ends at ${shown(last, reading)}; expected more`;
  return { fault: 'ends', place: answer.length, found: null, expected: last, message };
}

/** The largest difference between two lists. A token that one of them lacks is at most as likely there as its last. */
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
