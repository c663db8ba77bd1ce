// Generates docs/job-file.md from the job schema: every field with its type, default and description. Values that the
// schema accepts but Thaw does not support are omitted, and repeated content links to its first occurrence.

import { isChoice, type JsonSchema, jobJsonSchema } from '@thaw/job/schema/json-schema.ts';
import { isSupported, type SchemaPath } from './supported.ts';
import { typeText } from './type-text.ts';

/** Objects with up to this many fields are listed under their parent; larger ones get their own section. */
const inlineFieldsMax = 3;

/** Enums with at least this many values are printed once and linked to afterwards. */
const longListValuesMin = 8;

/** Lists whose items Kubernetes defines. Their entry names the fields. */
const podLists = ['tolerations', 'envFrom'];

const intro = `<!-- Generated from packages/job/schema by \`npm run generate\`. Do not edit. -->

# The job file

A job is one YAML document. All fields are optional unless marked **required**, and a field without a type is an object.
Unknown keys and values are rejected. If an object takes *exactly one key*, that key selects the variant:
\`{dense: {units: 128}}\`.

This page shows the long form, which \`kubectl apply\` needs. The CLI also accepts the short form used in the
[recipes](recipes.md): only the fields of \`spec\`, with a source string as \`model\` or \`data\`, and paths without
\`file:\`.

\`thaw validate JOB\` checks a file, and \`thaw schema\` prints a JSON Schema for editors:

\`\`\`yaml
# yaml-language-server: $schema=./finetunejob.schema.json
\`\`\`
`;

interface Section {
  readonly path: SchemaPath;
  readonly schema: JsonSchema;
}

export function referencePage(): string {
  const waiting: Section[] = [{ path: [], schema: jobJsonSchema() }];
  const parts = [intro];
  const longLists = new Map<string, string>();
  for (let section = waiting.shift(); section; section = waiting.shift()) {
    const inner: Section[] = [];
    parts.push(sectionText(section, inner, longLists));
    waiting.unshift(...inner);
  }
  return parts.join('\n');
}

/**
 * The text of a section. `inner` receives the sections that this one refers to, and `longLists` a link to the first
 * field with each long list of values.
 */
function sectionText(section: Section, inner: Section[], longLists: Map<string, string>): string {
  const { path, schema } = section;
  const title = path.length === 0 ? 'Top level' : `\`${printed(path)}\``;
  const choice = isChoice(schema) && !schema.description?.includes('exactly one key') ? 'Exactly one key.' : '';
  // A nested object's description appears in the entry that links here.
  const lines = [path.length === 0 ? schema.description : '', choice].filter((line) => line);
  const list = entries(section, 0, inner).map(({ name, depth, type, preset, meaning }) => {
    const first = longLists.get(type);
    if (!first && type.split('`, `').length >= longListValuesMin) longLists.set(type, `[${name}](#${anchor(path)})`);
    const facts = [first ? `same as ${first}` : type, preset].filter((fact) => fact && fact !== 'object').join('; ');
    return `${'  '.repeat(depth)}- ${name}${facts && ` (${facts})`}: ${meaning}`;
  });
  return [`## ${title}`, '', ...(lines.length > 0 ? [lines.join(' '), ''] : []), ...list, ''].join('\n');
}

interface Entry {
  readonly name: string;
  /** The number of objects between the section's and this field. */
  readonly depth: number;
  readonly type: string;
  /** The default, or that the field is required. */
  readonly preset: string;
  readonly meaning: string;
}

/** The entries of an object's fields, each followed by those of its own fields unless they get a section. */
function entries({ path, schema }: Section, depth: number, inner: Section[]): Entry[] {
  const required = new Set(schema.required);
  return Object.entries(schema.properties ?? {}).flatMap(([key, field]) => {
    const fieldPath = [...path, key];
    const entry = { ...entryOf(fieldPath, field, required.has(key)), depth };
    const object = field.type === 'array' ? field.items : field;
    if (!object || countOf(object) === 0) return [entry];
    if (podLists.includes(key)) return [withSentence(entry, `Has ${namesOf(object)}, as in a pod.`)];
    const nestedPath = field.type === 'array' ? [...fieldPath, '[]'] : fieldPath;
    const isSmall = countOf(object) <= inlineFieldsMax && !isChoice(object);
    const isInline = isChoice(schema) || (isSmall && field.type === 'object');
    const { own, sentences } = withoutRepeats(schema, { key, object, repeatsMin: isInline ? 1 : inlineFieldsMax + 1 });
    const described = sentences.reduce(withSentence, entry);
    const nested = { path: nestedPath, schema: own };
    if (isInline || countOf(own) === 0) return [described, ...entries(nested, depth + 1, inner)];
    inner.push(nested);
    return [{ ...described, name: `[${entry.name}](#${anchor(nestedPath)})` }];
  });
}

interface Repeats {
  readonly key: string;
  readonly object: JsonSchema;
  /** Fewer common fields than this are listed again. */
  readonly repeatsMin: number;
}

/** Removes the fields that an earlier sibling object also has, and returns sentences that refer to that sibling. */
function withoutRepeats(
  parent: JsonSchema,
  { key, object, repeatsMin }: Repeats,
): { own: JsonSchema; sentences: string[] } {
  const own = { ...object.properties };
  const sentences: string[] = [];
  for (const [name, earlier] of Object.entries(parent.properties ?? {})) {
    if (name === key) break;
    const same = Object.entries(own).filter(([one, field]) => hasAll(earlier, { properties: { [one]: field } }));
    if (same.length < repeatsMin) continue;
    sentences.push(`Has ${namesOf({ properties: Object.fromEntries(same) })}, as in ${code(name)}.`);
    for (const [one] of same) delete own[one];
  }
  return { own: { ...object, properties: own }, sentences };
}

function withSentence(entry: Entry, sentence: string): Entry {
  return { ...entry, meaning: `${entry.meaning} ${sentence}` };
}

function countOf({ properties = {} }: JsonSchema): number {
  return Object.keys(properties).length;
}

function namesOf({ properties = {} }: JsonSchema): string {
  return Object.keys(properties).map(code).join(', ');
}

/** Whether an object has all fields of another one, with the same meaning. */
function hasAll({ properties = {} }: JsonSchema, { properties: wanted = {} }: JsonSchema): boolean {
  return Object.entries(wanted).every(([key, field]) => JSON.stringify(properties[key]) === JSON.stringify(field));
}

function entryOf(fieldPath: SchemaPath, field: JsonSchema, isRequired: boolean): Omit<Entry, 'depth'> {
  const value = JSON.stringify(field.default ?? {});
  const preset = value === '{}' ? '' : `default ${code(value)}`;
  const isKnown = isSupported(fieldPath) || !isSupported(fieldPath.slice(0, -1));
  const mark = field.enum || isKnown || fieldPath.length < 2 ? '' : '*not supported* ';
  const meaning = mark + (field.description ?? '').replaceAll(/[*_<]/g, '\\$&');
  const name = code(String(fieldPath.at(-1)));
  return { name, type: typeText(field, fieldPath), preset: isRequired ? '**required**' : preset, meaning };
}

function printed(path: SchemaPath): string {
  return path.join('.').replaceAll('.[]', '[]');
}

/** The anchor that GitHub makes from a section's heading. */
function anchor(path: SchemaPath): string {
  return printed(path)
    .toLowerCase()
    .replaceAll(/[^a-z0-9-]/g, '');
}

function code(text: string): string {
  return `\`${text}\``;
}
