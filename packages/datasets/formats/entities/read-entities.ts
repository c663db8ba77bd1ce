// Reads NER samples from JSON objects: exports of Label Studio, Doccano and Prodigy, the output of spaCy and Hugging
// Face datasets, and tagged words.

import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import type { OffsetConvention } from '@thaw/common/text/characters.ts';
import { plural } from '@thaw/common/text/number-text.ts';
import { type Fields, isFields } from '@thaw/common/text/parsed-fields.ts';
import { InputLedger, type KnownFields } from '../accounting/input-ledger.ts';
import { isMetadataField } from '../accounting/metadata.ts';
import { accountForTask, type TaskPosition } from '../label-studio/account-task.ts';
import { agreedResults, agreedValues, submittedResults } from '../label-studio/agreed-results.ts';
import { roleFields, rolesOf } from '../records/record-roles.ts';
import type { ReaderOptions } from '../sample-format.ts';
import { numberIn } from '../shared/cell-values.ts';
import { tie, tieError } from '../shared/votes.ts';
import type { ListedEntity, ListedText } from './listed-text.ts';
import type { TaggedWords } from './read-tags.ts';

export const expectedObject =
  'expected "text" with "entities", such as [[0, 5, "PER"]], or "tokens" with "tags", such as ["B-PER", "O"]';

/** Whether an object has the fields of a text with entities, or of tagged words. */
export function hasEntities(object: Fields): boolean {
  const { tokens, tags, text, entities } = fieldsIn(object);
  if (tokens) return Array.isArray(tags);
  if (entities === tie) return typeof text === 'string';
  if (typeof text !== 'string' || !Array.isArray(entities)) return false;
  // A text without entities could be NER data, unless it has other kinds of Label Studio results.
  if (entities.length === 0 && submittedResults(object).flat().length > 0) return false;
  return entities.every((one) => entityOf(one) !== null);
}

/**
 * Extracts the NER fields. Tokens count as words only if they are scalars: some tools also write token objects with
 * offsets.
 */
function fieldsIn(object: Fields, { columns }: Partial<EntityOptions> = {}) {
  const nameIn = (record: Fields, ...names: readonly (string | undefined)[]): string =>
    names.find((name) => name !== undefined && (record[name] ?? undefined) !== undefined) ?? '';
  const tokensName = nameIn(
    object,
    Array.isArray(object[columns?.text ?? '']) ? columns?.text : undefined,
    'tokens',
    'words',
  );
  const tokens = object[tokensName];
  if (Array.isArray(tokens) && tokens.every((one) => typeof one !== 'object')) {
    const tagsName = nameIn(object, columns?.label, 'tags', 'ner_tags', 'labels');
    return { tokens: tokens as unknown[], tags: object[tagsName], used: [tokensName, tagsName] };
  }
  const data = object.text === undefined && isFields(object.data) ? object.data : object;
  const isExport = data !== object || 'annotation_id' in object;
  const textName = nameIn(data, columns?.text, 'text', isExport ? onlyTextField(data) : undefined);
  const text = textName ? data[textName] : undefined;
  if ('annotation_id' in object) {
    const controls = Object.keys(object).filter((name) => [object[name]].flat().some(hasLabels));
    return { text, entities: jsonMinEntities(object), used: [textName, ...controls] };
  }
  const name = nameIn(object, columns?.label, 'entities', 'spans', 'label', 'labels');
  const entities = name ? object[name] : labelStudioEntities(object);
  return { text, entities, used: [textName, name || 'annotations'] };
}

/** Label Studio keeps the name of the imported column. */
function onlyTextField(data: Fields): string | undefined {
  const names = Object.keys(data).filter(
    (name) => typeof data[name] === 'string' && !isMetadataField(name, data[name]),
  );
  return names.length === 1 ? names[0] : undefined;
}

export type EntityOptions = Pick<ReaderOptions, 'ledger' | 'columns' | 'group'>;

/** Other notations of the same text, the syntactic layers of CoNLL-2003, and Prodigy's decision. */
const metadata = ['text', 'tokens', 'pos_tags', 'chunk_tags', 'langs', 'answer', '_is_binary'];
const entityFields: KnownFields = {
  parent: 'entities',
  used: ['start', 'start_offset', 'end', 'end_offset', 'labels', 'label', 'type', 'text'],
  metadata: ['token_start', 'token_end', 'input_hash', 'score', 'user'],
};

function accountFor(
  object: Fields,
  { used, entities }: { readonly used: readonly string[]; readonly entities: unknown },
  options: EntityOptions & TaskPosition,
): void {
  const { ledger, location } = options;
  const [input, labels] = used;
  ledger.describe({ input: `the field "${input}"`, ...(labels && { labels: `the field "${labels}"` }) });
  if (isFields(object.data) && annotationsOf(object)) {
    accountForTask(object, ({ value }) => hasLabels(value), options);
    ledger.useFields(object.data, { used }, location);
  } else ledger.useFields(object, { used: [...used, ...roleFields(options)], metadata }, location);
  for (const one of Array.isArray(entities) ? entities.filter(isFields) : [])
    ledger.useFields(one, entityFields, location);
}

/**
 * Parses one object. Returns null for a text that is unlabeled or was skipped during annotation. Throws DataInvalid.
 */
export function parseEntityObject(
  object: Fields,
  { file, line }: { readonly file: string; readonly line: number },
  options: EntityOptions = { ledger: new InputLedger() },
): ListedText | TaggedWords | null {
  const refuse = (found: string): never => {
    throw new ThawError('DataInvalid', `${file}:${line}: found ${found}; ${expectedObject}`);
  };
  if (isSkipped(object)) return null;
  const { tokens, tags, text, entities, used } = fieldsIn(object, options);
  accountFor(object, { used, entities }, { ...options, location: `${file}:${line}` });
  const roles = rolesOf(object, options);
  if (tokens) {
    if (!Array.isArray(tags) || tags.length !== tokens.length)
      return refuse(`${plural(tokens.length, 'token')} without a tag for each`);
    if (tags.some((tag) => typeof tag !== 'string')) return refuse('numeric tags without class names');
    return { line, ...roles, words: tokens.map(String), tags: tags as string[] };
  }
  if (typeof text !== 'string')
    return refuse('an object without a text (name its field in data.columns: {text: NAME})');
  if (entities === tie) throw tieError(`${file}:${line}`);
  if (!Array.isArray(entities)) return refuse('a text without entities');
  const names = entities.map((one: unknown) => entityOf(one) ?? refuse(`the entity ${JSON.stringify(one)}`));
  return { line, ...roles, text, names, counting: offsetUnitOf(object) };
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
  return annotationsOf(object) !== undefined && submittedResults(object).length === 0;
}

function annotationsOf({ annotations, completions }: Fields): Fields[] | undefined {
  const given = annotations ?? completions;
  return Array.isArray(given) ? given : undefined;
}

/** Returns the entities that a task's annotators agree on, or `tie`. Other results, such as relations, are reported. */
function labelStudioEntities(object: Fields): unknown {
  const hasResults = annotationsOf(object)?.some((one) => isFields(one) && Array.isArray(one.result));
  const results = hasResults ? agreedResults(object, ({ value }) => hasLabels(value)) : null;
  return results ? (agreedValues(results) ?? tie) : undefined;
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
  const [from, to] = [start, end].map(numberIn);
  if (!Number.isInteger(from) || !Number.isInteger(to)) return null;
  if (all.length === 0 || all.some((name) => typeof name !== 'string')) return null;
  const { text } = fields;
  const offsets = { start: from as number, end: to as number };
  return { classes: all as [string, ...string[]], ...offsets, ...(typeof text === 'string' && { text }) };
}
