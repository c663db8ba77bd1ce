// Writes docs/job-file.md: every field of a job file with its type, its default and what it means, from the job schema.
// Values that the format knows and Thaw refuses are left out, and what would stand twice refers to its first place.

import { isChoice, type JsonSchema, jobJsonSchema } from '@thaw/common/job/schema/json-schema.ts';
import { isSupported, type SchemaPath } from './supported.ts';
import { typeText } from './type-text.ts';

/** Most fields of an object that stands in its parent's table; a larger one gets a section of its own. */
const inlineFieldsMax = 3;

/** Fewest values of a list that is printed once, and referred to after that. */
const longListValuesMin = 8;

/** Lists whose items Kubernetes defines. Their row names the fields. */
const podLists = ['tolerations', 'envFrom'];

const intro = `<!-- Made from services/common/job/schema by \`npm run generate\`; change it there. -->

# The job file

A job is one YAML document, and only **required** fields have to be in it. Unknown keys are refused, and so are values
that this page does not list. Where an object takes *exactly one key*, that key is the choice:
\`{dense: {units: 128}}\`.

This page shows the long form, which \`kubectl apply\` needs. The commands also take the short form of the
[recipes](recipes.md): the fields of \`spec\` alone, with a source in place of \`model\` or \`data\`, and paths without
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
  // The description of an inner object stands in the row that leads here.
  const lines = [path.length === 0 ? schema.description : '', choice].filter((line) => line);
  const table = rows(section, [], inner).map(([name = '', type = '', ...rest]) => {
    const first = longLists.get(type);
    if (!first && type.split('`, `').length >= longListValuesMin) longLists.set(type, `[${name}](#${anchor(path)})`);
    return `| ${[name, first ? `as ${first}` : type, ...rest].join(' | ')} |`;
  });
  const head = ['| field | type | default | meaning |', '| --- | --- | --- | --- |'];
  return [`## ${title}`, '', ...(lines.length > 0 ? [lines.join(' '), ''] : []), ...head, ...table, ''].join('\n');
}

/** The rows of an object's fields; `prefix` are the keys from the section's object to this one. */
function rows({ path, schema }: Section, prefix: SchemaPath, inner: Section[]): string[][] {
  const required = new Set(schema.required);
  return Object.entries(schema.properties ?? {}).flatMap(([key, field]) => {
    const place = [...path, key];
    const name = [...prefix, key];
    const fieldRow = row({ place, name, field, required: required.has(key) });
    const object = field.type === 'array' ? field.items : field;
    if (!object?.properties || Object.keys(object.properties).length === 0) return [fieldRow];
    if (podLists.includes(key)) return [withSentence(fieldRow, `Has ${namesOf(object)}, as in a pod.`)];
    const nested =
      field.type === 'array' ? { path: [...place, '[]'], schema: object } : { path: place, schema: object };
    const isSmall = Object.keys(object.properties).length <= inlineFieldsMax && !isChoice(object);
    if (isChoice(schema) || (isSmall && field.type === 'object')) {
      const { own, sentences } = withoutRepeats(schema, key, object);
      return [sentences.reduce(withSentence, fieldRow), ...rows({ path: nested.path, schema: own }, name, inner)];
    }
    const twin = Object.entries(schema.properties ?? {}).find(([, other]) => other !== object && hasAll(other, object));
    if (twin && field.type !== 'array') {
      const [name] = twin;
      const same = `Has ${namesOf(object)}, as [\`${name}\`](#${anchor([...path, name])}) does.`;
      return [withSentence(fieldRow, same)];
    }
    inner.push(nested);
    return [[`[${fieldRow[0]}](#${anchor(nested.path)})`, ...fieldRow.slice(1)]];
  });
}

/** Takes those fields out of an object that an earlier one of its parent has too, and says where they are. */
function withoutRepeats(parent: JsonSchema, key: string, object: JsonSchema): { own: JsonSchema; sentences: string[] } {
  const own = { ...object.properties };
  const sentences: string[] = [];
  for (const [name, earlier] of Object.entries(parent.properties ?? {})) {
    if (name === key) break;
    const same = Object.entries(own).filter(([one, field]) => hasAll(earlier, { properties: { [one]: field } }));
    if (same.length === 0) continue;
    sentences.push(`Has ${namesOf({ properties: Object.fromEntries(same) })}, as ${code(name)} does.`);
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
  readonly place: SchemaPath;
  readonly name: SchemaPath;
  readonly field: JsonSchema;
  readonly required: boolean;
}

function row({ place, name, field, required }: Field): string[] {
  const preset = field.default === undefined ? '' : code(JSON.stringify(field.default));
  const isKnown = isSupported(place) || !isSupported(place.slice(0, -1));
  const mark = field.enum || isKnown || place.length < 2 ? '' : '*not supported* ';
  const meaning = mark + (field.description ?? '').replaceAll(/[|*_<]/g, '\\$&');
  return [code(printed(name)), typeText(field, place), required ? '**required**' : preset, meaning];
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
