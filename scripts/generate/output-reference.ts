// Generates the lists of docs/report.md from the TypeScript types of the report and the events, and their doc comments.

import { readFileSync } from 'node:fs';
import path from 'node:path';
import { API, type Checker, SymbolFlags, type Type, TypeFlags } from 'typescript/unstable/sync';

const folder = 'packages/results';
const [reportFile, eventFile, endedFile] = ['report.ts', 'job-event.ts', 'run-ended.ts'];

interface Field {
  /** Ends in `?` if the field may be absent. */
  readonly name: string;
  readonly type: Type;
  readonly comment: string;
}

interface Context {
  readonly checker: Checker;
  /** The path at which each object type was first listed, by the type's ID. */
  readonly listed: Map<number, string>;
  /** The object or event in which each field was first described, by the field's name and comment. */
  readonly described: Map<string, string>;
}

/** Returns the lists with their marker names. */
export function outputLists(root: string): [string, string][] {
  // A project of only these files loads several times faster than the repository's.
  const config = path.join(root, folder, 'tsconfig.reference.json');
  const files = [reportFile, eventFile, endedFile];
  const text = JSON.stringify({ extends: path.join(root, 'tsconfig.json'), include: [], files });
  const api = new API({ cwd: root, fs: { readFile: (file) => (file === config ? text : undefined) } });
  try {
    const [project] = api.updateSnapshot({ openProjects: [config] }).getProjects();
    if (!project) throw new Error(`cannot load the types in ${folder}`);
    const { checker, program } = project;
    const exported = (file: string, name: string) => {
      const source = program.getSourceFile(path.join(root, folder, file));
      const module = source && checker.getSymbolAtLocation(source);
      const symbol = module && checker.getMemberInModuleExports(module, name);
      if (!symbol) throw new Error(`${folder}/${file} does not export ${name}`);
      return { type: checker.getDeclaredTypeOfSymbol(symbol), comment: symbol.getDocumentationComment(checker) };
    };
    const context = { checker, listed: new Map<number, string>(), described: new Map<string, string>() };
    const report = fieldLines(context, fieldsOf(context, exported(reportFile, 'Report').type), '');
    const comments = eventComments(readFileSync(path.join(root, folder, eventFile), 'utf8'));
    const order = [...comments.keys()];
    const logged = variantsOf(exported(eventFile, 'LogEntry').type)
      .map((type) => ({ type, kind: kindOf(context, type) }))
      .sort((a, b) => order.indexOf(a.kind) - order.indexOf(b.kind))
      .map(({ type, kind }) => ({ type, comment: comments.get(kind) }));
    const ended = ['RunEnded', 'RunUnfinished'].map((name) => exported(endedFile, name));
    const events = [...logged, ...ended].flatMap(({ type, comment }) => eventLines(context, type, comment));
    return [
      ['fields of the report', `${report.join('\n')}\n`],
      ['events', `${events.join('\n')}\n`],
    ];
  } finally {
    api.close();
  }
}

/** TypeScript does not attach a comment to a member of a union, so these are read from the text. */
function eventComments(source: string): Map<string, string> {
  const commented = /\/\*\*((?:(?!\*\/).)*)\*\/\s*\| \(?\{\s*readonly kind: '(\w+)'/gs;
  return new Map(
    Array.from(source.matchAll(commented), ([, comment = '', kind = '']) => [kind, comment.replace(/^ *\*/gm, '')]),
  );
}

function kindOf(context: Context, event: Type): string {
  const type = fieldsOf(context, event).find(({ name }) => name === 'kind')?.type;
  return type?.isStringLiteralType() ? type.value : '';
}

/** An event's line names the fields that need no new description, and the others follow in their own lines. */
function eventLines(context: Context, type: Type, comment: string | undefined): string[] {
  const kind = kindOf(context, type);
  if (!comment) throw new Error(`the event ${kind} in ${folder} needs a doc comment`);
  const groups = new Map<string, string[]>();
  const own: string[] = [];
  for (const field of fieldsOf(context, type).filter(({ name }) => name !== 'kind')) {
    const earlier = context.described.get(keyOf(field));
    const text = earlier ? `as in \`${earlier}\`` : typeText(context, field.type);
    if (earlier || !field.comment) groups.set(text, [...(groups.get(text) ?? []), `\`${field.name}\``]);
    else own.push(`  ${fieldLine(context, field, { text, parent: kind })}`);
  }
  const named = Array.from(groups, ([text, names]) => `${names.join(', ')} (${text})`).join('; ');
  return [`- **\`${kind}\`**: ${oneLine(comment)}${named && ` Has ${named}.`}`, ...own];
}

const keyOf = ({ name, comment }: Field): string => `${name} ${comment}`;

function fieldLine(context: Context, field: Field, { text, parent }: { text: string; parent: string }): string {
  if (field.comment && parent && !context.described.has(keyOf(field))) context.described.set(keyOf(field), parent);
  const type = field.comment && text === 'number' ? '' : ` (${text})`;
  return `- \`${field.name}\`${type}${field.comment && `: ${field.comment}`}`;
}

/** Lists the fields of `parent`. The line of a nested object names its fields without a comment, and the others follow. */
function fieldLines(context: Context, fields: readonly Field[], parent: string): string[] {
  return fields.flatMap((field) => {
    const { name, type } = field;
    const { object, suffix } = nestedObject(context, type);
    if (!object || !needsLines(context, object))
      return [fieldLine(context, field, { text: typeText(context, type), parent })];
    const inner = `${parent && `${parent}.`}${name.replace(/\?$/, '')}${suffix}`;
    const all = fieldsOf(context, object);
    const own = all.filter((one) => one.comment !== '' || needsLines(context, nestedObject(context, one.type).object));
    const names = [...all.filter((one) => !own.includes(one)).map((one) => one.name), '…'].join(', ');
    const isNullable = variantsOf(type).some(({ flags }) => flags & TypeFlags.Null);
    const text = `${suffix && 'list of '}\`{${names}}\`${isNullable ? ' or null' : ''}`;
    context.listed.set(object.id, inner);
    return [fieldLine(context, field, { text, parent }), ...fieldLines(context, own, inner).map((line) => `  ${line}`)];
  });
}

function needsLines(context: Context, type: Type | undefined): boolean {
  if (!type || context.listed.has(type.id)) return false;
  return fieldsOf(context, type).some(({ comment }) => comment !== '');
}

/** The object type of a field, or of its items; undefined if it has none or several. */
function nestedObject({ checker }: Context, type: Type): { object: Type | undefined; suffix: string } {
  const [only, other] = variantsOf(type).filter(({ flags }) => !(flags & TypeFlags.Null));
  const item = only && itemOf(checker, only);
  const object = item ?? only;
  const isObject = !other && object && isPlainObject(checker, object);
  return { object: isObject ? object : undefined, suffix: item ? '[]' : '' };
}

function itemOf(checker: Checker, type: Type): Type | undefined {
  return type.isTypeReference() && checker.isArrayType(type) ? checker.getTypeArguments(type)[0] : undefined;
}

function isPlainObject(checker: Checker, type: Type): boolean {
  return (type.isObjectType() || type.isIntersectionType()) && !checker.isArrayLikeType(type);
}

/** The members of a union other than `undefined`, or the type itself. */
function variantsOf(type: Type): Type[] {
  return ((type.isUnionType() && type.getTypes()) || [type]).filter(({ flags }) => !(flags & TypeFlags.Undefined));
}

function fieldsOf({ checker }: Context, type: Type): Field[] {
  return checker.getPropertiesOfType(type).map((symbol) => ({
    name: `${symbol.name}${symbol.flags & SymbolFlags.Optional ? '?' : ''}`,
    type: checker.getTypeOfSymbol(symbol) ?? checker.getUnknownType(),
    comment: oneLine(symbol.getDocumentationComment(checker)),
  }));
}

/** A union of more string literals than this, such as the error codes, is shown as `string`. */
const literalsMax = 8;

function typeText(context: Context, type: Type): string {
  const variants = variantsOf(type);
  if (variants.length > literalsMax) return variants.every((one) => one.isStringLiteralType()) ? 'string' : 'object';
  const texts = new Set(variants.map((one) => variantText(context, one)));
  return [...texts].sort((a, b) => Number(a === 'null') - Number(b === 'null')).join(' or ');
}

function variantText(context: Context, type: Type): string {
  const { checker, listed } = context;
  const item = itemOf(checker, type);
  if (item) return `list ${listed.has(item.id) ? '' : 'of '}${typeText(context, item)}`;
  if (type.isBooleanLiteralType()) return 'boolean';
  if (type.isLiteralType()) return `\`${JSON.stringify(type.value)}\``;
  if (type.isTypeReference() && checker.isTupleType(type))
    return `[${checker
      .getTypeArguments(type)
      .map((one) => typeText(context, one))
      .join(', ')}]`;
  if (!isPlainObject(checker, type)) return checker.typeToString(type);
  if (listed.has(type.id)) return `as in \`${listed.get(type.id)}\``;
  const names = fieldsOf(context, type).map(({ name }) => name);
  const [index] = checker.getIndexInfosOfType(type);
  if (index && names.length === 0) return `map of ${typeText(context, index.valueType)}`;
  return `\`{${[...names, ...(index ? ['…'] : [])].join(', ')}}\``;
}

function oneLine(comment: string): string {
  return comment.replace(/\s+/g, ' ').trim();
}
