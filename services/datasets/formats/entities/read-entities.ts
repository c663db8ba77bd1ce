// Reads NER samples from JSON objects: exports of Label Studio, Doccano and Prodigy, the output of spaCy and Hugging
// Face datasets, and tagged words.

import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import type { OffsetConvention } from '@thaw/common/text/characters.ts';
import { plural } from '@thaw/common/text/number-text.ts';
import type { ListedEntity, ListedText } from './listed-text.ts';
import type { TaggedWords } from './read-tags.ts';

type Fields = Readonly<Record<string, unknown>>;

export const expectedObject =
  'expected "text" with "entities", such as [[0, 5, "PER"]], or "tokens" with "tags", such as ["B-PER", "O"]';

/** Whether an object has the fields of a text with entities, or of tagged words. */
export function hasEntities(object: Fields): boolean {
  const { tokens, tags, text, entities } = fieldsIn(object);
  if (tokens) return Array.isArray(tags);
  if (typeof text !== 'string' || !Array.isArray(entities)) return false;
  // A text without entities could be NER data, unless it has other kinds of Label Studio results.
  if (entities.length === 0 && (resultOf(object)?.length ?? 0) > 0) return false;
  return entities.every((one) => entityOf(one) !== null);
}

/**
 * Extracts the NER fields. Tokens count as words only if they are scalars: some tools also write token objects with
 * offsets.
 */
function fieldsIn(object: Fields) {
  const tokens = object.tokens ?? object.words;
  const areWords = Array.isArray(tokens) && tokens.every((one) => typeof one !== 'object');
  return {
    tokens: areWords ? (tokens as unknown[]) : null,
    tags: object.tags ?? object.ner_tags ?? object.labels,
    text: object.text ?? (object.data as Fields | undefined)?.text,
    entities:
      'annotation_id' in object
        ? jsonMinEntities(object)
        : (object.entities ?? object.spans ?? object.label ?? object.labels ?? labelStudioEntities(object)),
  };
}

/**
 * Parses one object. Returns null for a text that is unlabeled or was skipped during annotation. Throws DataInvalid.
 */
export function parseEntityObject(
  object: Fields,
  { file, line }: { readonly file: string; readonly line: number },
): ListedText | TaggedWords | null {
  const refuse = (found: string): never => {
    throw new ThawError('DataInvalid', `${file}:${line}: found ${found}; ${expectedObject}`);
  };
  if (isSkipped(object)) return null;
  const { tokens, tags, text, entities } = fieldsIn(object);
  if (tokens) {
    if (!Array.isArray(tags) || tags.length !== tokens.length)
      return refuse(`${plural(tokens.length, 'token')} without a tag for each`);
    if (tags.some((tag) => typeof tag !== 'string')) return refuse('numeric tags without class names');
    return { line, words: tokens.map(String), tags: tags as string[] };
  }
  if (typeof text !== 'string') return refuse('an object without a text');
  if (!Array.isArray(entities)) return refuse('a text without entities');
  const names = entities.map((one: unknown) => entityOf(one) ?? refuse(`the entity ${JSON.stringify(one)}`));
  return { line, text, names, counting: offsetUnitOf(object) };
}

/** Doccano, which is recognized by its field names, counts UTF-16 code units by default. */
function offsetUnitOf({ label, entities }: Fields): OffsetConvention {
  const [first] = [label, entities].flatMap((one) => (Array.isArray(one) ? one : []));
  const isDoccano = Array.isArray(first) ? Array.isArray(label) : 'start_offset' in Object(first);
  return isDoccano ? 'units' : 'characters';
}

/** Whether a text was rejected or ignored in Prodigy, or has only canceled annotations in Label Studio. */
function isSkipped(object: Fields): boolean {
  if (object.answer === 'reject' || object.answer === 'ignore') return true;
  const given = annotationsOf(object);
  return given !== undefined && !given.some(isSubmitted);
}

function annotationsOf({ annotations, completions }: Fields): Fields[] | undefined {
  const given = annotations ?? completions;
  return Array.isArray(given) ? given : undefined;
}

const isSubmitted = ({ was_cancelled: wasCancelled }: Fields): boolean => wasCancelled !== true;

/**
 * Returns the entities of the first annotation in a Label Studio export. Ignores other results, such as relations,
 * comments and choices.
 */
function labelStudioEntities(object: Fields): unknown[] | undefined {
  return resultOf(object)
    ?.map(({ value }) => value)
    .filter(hasLabels);
}

function resultOf(object: Fields): Fields[] | undefined {
  const result = annotationsOf(object)?.find(isSubmitted)?.result;
  return Array.isArray(result) ? result : undefined;
}

/** Returns the entities of a JSON-MIN export, which has one user-named field for each control that was used. */
function jsonMinEntities(object: Fields): unknown[] {
  return Object.values(object).flat().filter(hasLabels);
}

/** Whether a result is a labeled region. HTML and dialogue regions have no plain offsets, and are rejected later. */
function hasLabels(result: unknown): boolean {
  return Object.keys(Object(result)).some((key) => /labels$/i.test(key));
}

/** Parses an entity in any supported notation; null for anything else. */
function entityOf(one: unknown): ListedEntity | null {
  const fields = Object(one) as Fields;
  const [start, end, classes] = Array.isArray(one)
    ? (one as unknown[])
    : [
        fields.start ?? fields.start_offset,
        fields.end ?? fields.end_offset,
        fields.labels ?? fields.label ?? fields.type,
      ];
  const all = Array.isArray(classes) ? classes : [classes];
  const [from, to] = [start, end].map((one) => (typeof one === 'string' && /^\d+$/.test(one) ? Number(one) : one));
  if (!Number.isInteger(from) || !Number.isInteger(to)) return null;
  if (all.length === 0 || all.some((name) => typeof name !== 'string')) return null;
  const { text } = fields;
  const offsets = { start: from as number, end: to as number };
  return { classes: all as [string, ...string[]], ...offsets, ...(typeof text === 'string' && { text }) };
}
