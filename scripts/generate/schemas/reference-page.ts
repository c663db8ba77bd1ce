// Generates docs/job-file.md from the job schema: every field with its type, default and description. Values that the
// schema accepts but Thaw does not support are omitted, and repeated content links to its first occurrence.

import { isChoice, type JsonSchema, jobJsonSchema } from '@thaw/job/schema/json-schema.ts';
import { isSupported, type SchemaPath } from './supported.ts';
import { typeText } from './type-text.ts';

/** Objects with up to this many fields are listed in their parent's table; larger ones get their own section. */
const inlineFieldsMax = 3;

/** Enums with at least this many values are printed once and linked to afterwards. */
const longListValuesMin = 8;

/** Lists whose items Kubernetes defines. Their row names the fields. */
const podLists = ['tolerations', 'envFrom'];

const intro = `<!-- Generated from packages/job/schema by \`npm run generate\`. Do not edit. -->

# The job file

A job is one YAML document. All fields are optional unless marked **required**. Unknown keys and values that this page
does not list are rejected. If an object takes *exactly one key*, that key selects the variant:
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
  // A nested object's description appears in the row that links here.
  const lines = [path.length === 0 ? schema.description : '', choice].filter((line) => line);
  const table = rows(section, [], inner).map(([name = '', type = '', ...rest]) => {
    const first = longLists.get(type);
    if (!first && type.split('`, `').length >= longListValuesMin) longLists.set(type, `[${name}](#${anchor(path)})`);
    return `| ${[name, first ? `same as ${first}` : type, ...rest].join(' | ')} |`;
  });
  const head = ['| field | type | default | meaning |', '| --- | --- | --- | --- |'];
  return [`## ${title}`, '', ...(lines.length > 0 ? [lines.join(' '), ''] : []), ...head, ...table, ''].join('\n');
}

/** The rows of an object's fields; `prefix` are the keys from the section's object to this one. */
function rows({ path, schema }: Section, prefix: SchemaPath, inner: Section[]): string[][] {
  const required = new Set(schema.required);
  return Object.entries(schema.properties ?? {}).flatMap(([key, field]) => {
    const fieldPath = [...path, key];
    const name = [...prefix, key];
    const fieldRow = row({ fieldPath, name, field, required: required.has(key) });
    const object = field.type === 'array' ? field.items : field;
    if (!object?.properties || Object.keys(object.properties).length === 0) return [fieldRow];
    if (podLists.includes(key)) return [withSentence(fieldRow, `Has ${namesOf(object)}, as in a pod.`)];
    const nested =
      field.type === 'array' ? { path: [...fieldPath, '[]'], schema: object } : { path: fieldPath, schema: object };
    const isSmall = Object.keys(object.properties).length <= inlineFieldsMax && !isChoice(object);
    if (isChoice(schema) || (isSmall && field.type === 'object')) {
      const { own, sentences } = withoutRepeats(schema, key, object);
      return [sentences.reduce(withSentence, fieldRow), ...rows({ path: nested.path, schema: own }, name, inner)];
    }
    const twin = Object.entries(schema.properties ?? {}).find(([, other]) => other !== object && hasAll(other, object));
    if (twin && field.type !== 'array') {
      const [name] = twin;
      const same = `Has ${namesOf(object)}, as in [\`${name}\`](#${anchor([...path, name])}).`;
      return [withSentence(fieldRow, same)];
    }
    inner.push(nested);
    return [[`[${fieldRow[0]}](#${anchor(nested.path)})`, ...fieldRow.slice(1)]];
  });
}

/** Removes the fields that an earlier sibling object also has, and returns sentences that refer to that sibling. */
function withoutRepeats(parent: JsonSchema, key: string, object: JsonSchema): { own: JsonSchema; sentences: string[] } {
  const own = { ...object.properties };
  const sentences: string[] = [];
  for (const [name, earlier] of Object.entries(parent.properties ?? {})) {
    if (name === key) break;
    const same = Object.entries(own).filter(([one, field]) => hasAll(earlier, { properties: { [one]: field } }));
    if (same.length === 0) continue;
    sentences.push(`Has ${namesOf({ properties: Object.fromEntries(same) })}, as in ${code(name)}.`);
    for (const [one] of same) delete own[one];
  }
  return { own: { ...object, properties: own }, sentences };
}

function withSentence(cells: readonly string[], sentence: string): string[] {
  return [...cells.slice(0, -1), `${cells.at(-1)} ${sentence}`];
}

function namesOf({ properties = {} }: JsonSchema): string {
  return Object.keys(properties).map(code).join(', ');
}

/** Whether an object has all fields of another one, with the same meaning. */
function hasAll({ properties = {} }: JsonSchema, { properties: wanted = {} }: JsonSchema): boolean {
  return Object.entries(wanted).every(([key, field]) => JSON.stringify(properties[key]) === JSON.stringify(field));
}

interface Field {
  readonly fieldPath: SchemaPath;
  readonly name: SchemaPath;
  readonly field: JsonSchema;
  readonly required: boolean;
}

function row({ fieldPath, name, field, required }: Field): string[] {
  const preset = field.default === undefined ? '' : code(JSON.stringify(field.default));
  const isKnown = isSupported(fieldPath) || !isSupported(fieldPath.slice(0, -1));
  const mark = field.enum || isKnown || fieldPath.length < 2 ? '' : '*not supported* ';
  const meaning = mark + (field.description ?? '').replaceAll(/[|*_<]/g, '\\$&');
  return [code(printed(name)), typeText(field, fieldPath), required ? '**required**' : preset, meaning];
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
  return `\`${text.replaceAll('|', '\\|')}\``;
}
