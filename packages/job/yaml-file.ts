// Parses a single-document YAML file into its value and the line and column of each field. Keys are always strings,
// exactly as written.

import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import type { FieldPath } from '@thaw/common/schema/problem.ts';
import {
  type Document,
  isAlias,
  isMap,
  isNode,
  isScalar,
  LineCounter,
  type Node,
  parseAllDocuments,
  type Scalar,
  visit,
  type YAMLMap,
} from 'yaml';
import { type YamlProblem, yamlProblem } from './yaml-problem.ts';

export interface YamlFile {
  readonly value: unknown;
  /** The location of a field's value, or of its key if `atKey`, as `file:line:column`. */
  locate(path: FieldPath, atKey: boolean): string;
}

const fileCharactersMax = 1024 * 1024;
/** Limits alias expansion, so that a small file cannot expand to a huge value. */
const aliasedNodesMax = 100;

const aliasesMax = 1000;

/** Reads the file's text. `expected`: what the file should hold, for errors. Throws JobInvalid. */
export function readYamlFile(text: string, fileName: string, expected: string): YamlFile {
  const lines = new LineCounter();
  const documents = documentsOf(normalizeWhitespace(text), lines, { fileName, expected });
  // A trailing --- starts an empty document.
  const [document, ...others] = documents.filter((one) => !isEmpty(one));
  if (!document || document.contents === null)
    throw invalid(`${fileName}:1:1: found an empty file; expected ${expected}`);
  const locate = (offset: number): string => {
    const { line, col } = lines.linePos(offset);
    return `${fileName}:${line}:${col}`;
  };
  const syntaxProblem = yamlProblem(document);
  if (syntaxProblem) throw invalid(`${locate(syntaxProblem.offset)}: ${syntaxProblem.message}`);
  const [second] = others;
  if (second) throw invalid(`${locate(second.range[0])}: found a second document; expected one job per file`);
  const structureProblem = nodeProblem(document);
  if (structureProblem) throw invalid(`${locate(structureProblem.offset)}: ${structureProblem.message}`);
  const root = document.contents;
  const value = plainValue(document, { fileName, expected });
  return { value, locate: (path, atKey) => locate(offsetOf(root, path, atKey)) };
}

interface Expected {
  readonly fileName: string;
  readonly expected: string;
}

function documentsOf(text: string, lineCounter: LineCounter, file: Expected): readonly Document.Parsed[] {
  if (text.length > fileCharactersMax) {
    throw invalid(`${file.fileName}: found ${text.length} characters; expected a file of at most ${fileCharactersMax}`);
  }
  try {
    const documents = parseAllDocuments(text, { lineCounter, prettyErrors: false, uniqueKeys: false });
    return Array.isArray(documents) ? documents : [];
  } catch (cause) {
    throw unreadable(cause, file);
  }
}

function isEmpty({ contents, errors }: Document.Parsed): boolean {
  return errors.length === 0 && (contents === null || (isScalar(contents) && contents.value === null));
}

/** The file's value. Keys stay as written, because a class may be named 01, null or true. */
function plainValue(document: Document.Parsed, file: Expected): unknown {
  visit(document, {
    Pair(_key, { key }) {
      if (isScalar(key)) key.value = keyText(key);
    },
  });
  try {
    return document.toJS({ maxAliasCount: aliasedNodesMax }) as unknown;
  } catch (cause) {
    throw unreadable(cause, file);
  }
}

/** Wraps the errors that the YAML library throws instead of listing: excessive nesting or alias expansion. */
function unreadable(cause: unknown, { fileName, expected }: Expected): ThawError {
  const reason = cause instanceof RangeError ? 'nested too deeply' : String((cause as Error).message);
  return new ThawError(
    'JobInvalid',
    `${fileName}:1:1: found YAML that cannot be read: ${reason}; expected ${expected}`,
    {
      cause,
    },
  );
}

function invalid(message: string): ThawError {
  return new ThawError('JobInvalid', message);
}

/** The offset of the deepest existing node on the path, or of its key if `atKey`. */
function offsetOf(root: Node, path: FieldPath, atKey: boolean): number {
  let node: unknown = root;
  let offset = root.range?.[0] ?? 0;
  for (const [index, part] of path.entries()) {
    const isLast = index === path.length - 1;
    if (isMap(node)) {
      const pair = pairOf(node, String(part));
      if (!pair) break;
      const target = isLast && atKey ? pair.key : (pair.value ?? pair.key);
      offset = startOf(target) ?? startOf(pair.key) ?? offset;
      node = pair.value;
    } else {
      const items = (node as { items?: unknown[] } | null)?.items;
      node = items?.[Number(part)];
      offset = startOf(node) ?? offset;
    }
  }
  return offset;
}

function pairOf(map: YAMLMap, key: string): { key: unknown; value: unknown } | undefined {
  return map.items.find((pair) => String((pair.key as { value?: unknown } | null)?.value ?? pair.key) === key);
}

function startOf(node: unknown): number | undefined {
  return isNode(node) ? node.range?.[0] : undefined;
}

/** Unicode spaces other than U+0020, which YAML does not treat as separators or indentation. */
const unicodeSpace = /[\u00A0\u2000-\u200A\u202F\u205F\u3000]/;

/**
 * Repairs pasted text: converts lone CRs to LF, and Unicode spaces to ASCII spaces except inside a value. The length is
 * unchanged, so error locations stay correct.
 */
export function normalizeWhitespace(text: string): string {
  const withLf = text.replace(/\r(?!\n)/g, '\n');
  return unicodeSpace.test(withLf) ? withLf.split('\n').map(normalizeLine).join('\n') : withLf;
}

function normalizeLine(line: string): string {
  if (!unicodeSpace.test(line)) return line;
  const characters = [...line.trimEnd().padEnd(line.length)];
  let quote: string | null = null;
  let before = ' ';
  for (const [at, character] of characters.entries()) {
    const followsSeparator = /[\s:,[\]{}-]/.test(before);
    if (quote !== null) quote = character === quote ? null : quote;
    else if (followsSeparator && /['"]/.test(character)) quote = character;
    else if (followsSeparator && unicodeSpace.test(character)) characters[at] = ' ';
    before = characters[at] as string;
  }
  return characters.join('');
}

/**
 * Returns the first undefined alias or duplicate key, in linear time. The YAML library's own checks are quadratic, so
 * even a small file could stall the parser.
 */
function nodeProblem(document: Document.Parsed): YamlProblem | null {
  const anchors = new Set<string>();
  let aliases = 0;
  let problem: YamlProblem | null = null;
  visit(document, (_key, node) => {
    if (isAlias(node)) {
      aliases += 1;
      const offset = node.range?.[0] ?? 0;
      if (aliases > aliasesMax) {
        problem = { offset, message: `found more than ${aliasesMax} aliases; expected values that are written out` };
      } else if (!anchors.has(node.source)) {
        problem = { offset, message: `found *${node.source}; expected an anchor &${node.source} before it` };
      }
    } else if (isNode(node)) {
      if (node.anchor !== undefined) anchors.add(node.anchor);
      if (isMap(node)) problem = repeatedKey(node.items);
    }
    return problem === null ? undefined : visit.BREAK;
  });
  return problem;
}

function repeatedKey(pairs: readonly { readonly key: unknown }[]): YamlProblem | null {
  const seen = new Set<string>();
  for (const { key } of pairs) {
    if (!isScalar(key)) continue;
    const text = keyText(key);
    if (seen.has(text)) {
      return { offset: key.range?.[0] ?? 0, message: 'found a duplicate key; keys must be unique' };
    }
    seen.add(text);
  }
  return null;
}

/** A key as it is written: 1 and 01 are two keys, which may be two classes. */
function keyText({ value, source }: Scalar): string {
  return typeof value === 'string' ? value : (source ?? String(value));
}
