// Finds the fields of a record that hold a conversation, under the names that chat datasets use, in any letter case.

import type { Fields } from '@thaw/common/text/parsed-fields.ts';

/** Field names as the record spells them. A conversation has `turns`, or `prompt` and `answer`. */
export interface ConversationFields {
  readonly turns?: string | undefined;
  readonly prompt?: string | undefined;
  readonly answer?: string | undefined;
}

const turnsNames = ['messages', 'conversations'];
const otherTurnsNames = 'conversation dialog dialogue chat turns contents chosen'.split(' ');
const promptNames = 'instruction prompt question query problem user human input inputs context'.split(' ');
export const answerNames =
  'chosen output response completion solution answer assistant bot reply outputs target targets'.split(' ');
/** Pairs that take precedence over other combinations of names. */
const usualPairs = [
  { prompt: 'question', answer: 'answer' },
  { prompt: 'prompt', answer: 'completion' },
  { prompt: 'instruction', answer: 'output' },
] as const;

export function conversationFields(record: Fields): ConversationFields {
  const turns = fieldNamed(record, turnsNames);
  if (turns !== undefined && isStructure(record[turns])) return { turns };
  const pairs = usualPairs.filter(
    ({ prompt, answer }) => (record[prompt] ?? null) !== null && record[answer] !== undefined,
  );
  const isPlainQuestion = record.context === undefined && typeof record.answer === 'string';
  const pair = pairs.find(({ prompt }) => prompt !== 'question' || isPlainQuestion);
  if (pair) return pair;
  // The answer's name does not depend on its value, so that no other field replaces a missing answer.
  const keys = Object.keys(record);
  const [answer] = answerNames.flatMap((name) => keys.filter((key) => normalized(key) === name));
  const prompt = fieldNamed(record, promptNames);
  if (prompt !== undefined && answer !== undefined) return { prompt, answer };
  const other = fieldNamed(record, otherTurnsNames);
  return { turns: other !== undefined && isStructure(record[other]) ? other : turns, prompt, answer };
}

/** Returns the key for the first of `names` that has a value, or else for one that is empty. Names are in snake case. */
export function fieldNamed(record: Fields, names: readonly string[]): string | undefined {
  let found: string | undefined;
  let best = Number.POSITIVE_INFINITY;
  for (const key in record) {
    const index = names.indexOf(normalized(key));
    if (index < 0) continue;
    const rank = isFilled(record[key]) ? index : index + names.length;
    if (rank < best) [found, best] = [key, rank];
  }
  return found;
}

/** Records repeat their keys, so each is converted once. */
const normalizedKeys = new Map<string, string>();
const normalizedKeysMax = 1000;

function normalized(key: string): string {
  const known = normalizedKeys.get(key);
  if (known !== undefined) return known;
  const name = key
    .trim()
    .replace(/(?<=[a-z])(?=[A-Z])|[ -]/g, '_')
    .toLowerCase();
  if (normalizedKeys.size < normalizedKeysMax) normalizedKeys.set(key, name);
  return name;
}

function isFilled(value: unknown): boolean {
  return value !== undefined && value !== null && value !== '';
}

function isStructure(value: unknown): boolean {
  return typeof value === 'string' ? /^\s*\[\s*[{"']/.test(value) : typeof value === 'object' && value !== null;
}
