// Reads NER data under data rules 3 and earlier, for runs that started with them. Offsets count UTF-16 code units after
// line endings are normalized to \n, whichever tool wrote the file.

import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import type { Fields } from '@thaw/common/text/parsed-fields.ts';
import { linesOf } from '../records/text-lines.ts';
import type { AlignedEntity } from './align-entities.ts';

export interface EarlierText {
  readonly line: number;
  readonly text: string;
  /** The entities; `name` is the entity class. */
  readonly names: readonly AlignedEntity[];
}

const taggedLine = /^(\S+)(?:[ \t].*)?[ \t](O|[BIESLU]-\S+)\s*$/;

export function isEarlierConll(text: string): boolean {
  for (const { content } of linesOf(text)) if (!content.startsWith('-DOCSTART-')) return taggedLine.test(content);
  return false;
}

/** Throws DataInvalid for input that those rules reject, as do the other readers in this file. */
export function* readEarlierConll(text: string): Generator<EarlierText> {
  let words: string[] = [];
  let tags: string[] = [];
  let [first, line] = [1, 0];
  for (const content of [...text.split('\n'), '']) {
    line += 1;
    const isStart = content.startsWith('-DOCSTART-');
    const tagged = isStart ? null : taggedLine.exec(content);
    if (tagged) {
      if (words.length === 0) first = line;
      words.push(tagged[1] as string);
      tags.push(tagged[2] as string);
    } else if (isStart || content.trim() === '') {
      if (words.length > 0) yield fromTaggedWords(words, tags, first);
      [words, tags] = [[], []];
    } else refuse(line);
  }
}

export function parseEarlierObject(object: Fields, line: number): EarlierText {
  const [words, tags] = [object.tokens ?? object.words, object.tags ?? object.ner_tags ?? object.labels];
  if (Array.isArray(words)) {
    const isWhole = Array.isArray(tags) && tags.length === words.length && tags.every((tag) => typeof tag === 'string');
    return isWhole ? fromTaggedWords(words.map(String), tags, line) : refuse(line);
  }
  const text = object.text ?? (object.data as Fields | undefined)?.text;
  const listed = object.entities ?? object.spans ?? object.label ?? object.labels ?? resultsOf(object);
  if (typeof text !== 'string' || !Array.isArray(listed)) return refuse(line);
  const names = listed.map((one) => entityOf(one, line));
  const areInside = names.every(({ start, end }) => start >= 0 && end > start && end <= text.length);
  return areInside ? { line, text, names: names.toSorted((a, b) => a.start - b.start) } : refuse(line);
}

function fromTaggedWords(words: readonly string[], tags: readonly string[], line: number): EarlierText {
  const names: { name: string; start: number; end: number }[] = [];
  let start = 0;
  let open = false;
  for (const [i, word] of words.entries()) {
    const [kind = 'O', name = ''] = (tags[i] ?? 'O').split(/-(.*)/s);
    const last = names.at(-1);
    if (kind === 'O') open = false;
    else if (open && last?.name === name && 'IEL'.includes(kind)) last.end = start + word.length;
    else {
      names.push({ name, start, end: start + word.length });
      open = true;
    }
    start += word.length + 1;
  }
  return { line, text: words.join(' '), names };
}

function resultsOf({ annotations }: Fields): unknown {
  const [first] = Array.isArray(annotations) ? (annotations as Fields[]) : [];
  return Array.isArray(first?.result) ? (first.result as Fields[]).map(({ value }) => value) : undefined;
}

function entityOf(one: unknown, line: number): AlignedEntity {
  const { start, end, start_offset: first, end_offset: last, label, labels, type } = Object(one) as Fields;
  const classes = labels ?? label ?? type;
  const [from, to, name] = Array.isArray(one)
    ? (one as [unknown, unknown, unknown])
    : [start ?? first, end ?? last, Array.isArray(classes) ? classes[0] : classes];
  if (!Number.isInteger(from) || !Number.isInteger(to) || typeof name !== 'string') return refuse(line);
  return { name, start: from as number, end: to as number };
}

function refuse(line: number): never {
  throw new ThawError(
    'DataInvalid',
    `line ${line} is not a valid NER sample under the data rules that the run started with`,
  );
}
