// Lists texts with named entities as samples. The places of a text are its characters, in one line, so that an entity
// is a box of one line: the same packed regions hold objects in pictures and names in texts.

import { isReadBy } from '@thaw/common/data/earlier-rules.ts';
import { packRegions } from '@thaw/common/data/regions.ts';
import { plainLines } from '@thaw/common/modalities/texts/read-text.ts';
import { plural } from '@thaw/common/text/number-text.ts';
import { SampleList } from '../../sample-list.ts';
import { nameWarnings } from '../folders/class-names.ts';
import { nameTasks } from '../label-studio/write-tasks.ts';
import type { ListedPlace } from '../listed-place.ts';
import type { SampleFormat, SampleWishes } from '../sample-format.ts';
import { readRows } from '../tables/csv-rows.ts';
import { objectLists, objectsOf } from '../tables/json-objects.ts';
import { type TextList, type TextListFormat, textListFormat } from '../texts/text-lists.ts';
import { isEarlierConll, ofEarlierObject, readEarlierConll } from './earlier-entities.ts';
import type { ListedText } from './listed-text.ts';
import { NamePlacer, type PlacedText } from './place-names.ts';
import { expectedObject, hasEntities, ofObject } from './read-entities.ts';
import { hasWordColumns, nameTableIn, readNameTable } from './read-name-table.ts';
import { isTagged, readTaggedLines } from './read-tagged-lines.ts';
import { type TaggedWords, textsOfTags } from './read-tags.ts';
import { nameLines, tagLines } from './write-entities.ts';

const lists: TextListFormat = {
  title: 'a list of texts with entities: JSON lines, or words with tags as CoNLL has them',
  names: /\.(jsonl?|ndjson|conll|conll2003|bio|iob2?|txt|tsv)$/i,
  begins: hasEntities,
  read: listNames,
};
const listFormat = textListFormat(lists);
/** Tables often lie beside other lists, as notes about them. */
const tableFormat = textListFormat({ ...lists, names: /\.csv$/i });

export const entities: SampleFormat = {
  ...listFormat,
  writers: [nameLines, tagLines, nameTasks],
  find: async (place, wishes) => (await listFormat.find(place, wishes)) ?? tableFormat.find(place, wishes),
};

/** Whether the beginning of a file shows words with their tags, for those who ask what is to be learned of it. */
export function beginsWithTags(text: string): boolean {
  const lines = text.split('\n').filter((line) => line.trim() !== '' && !/^(-DOCSTART-|#)/.test(line));
  const first = lines.slice(0, 3);
  return (first.length > 1 && first.every(isTagged)) || hasWordColumns(text);
}

type Read = { readonly form: string; readonly list: Omit<TextList, 'text'>; readonly texts: readonly ListedText[] };

async function listNames(lists: AsyncIterable<TextList>, place: ListedPlace, wishes: SampleWishes) {
  if (isReadBy(3, wishes.dataRules)) return listByEarlierRules(lists, place, wishes);
  const all: Read[] = [];
  let skipped = 0;
  for await (const { text, ...list } of lists) {
    const found = await readAll({ ...list, text }, place, wishes);
    skipped += found.filter((one) => one === null).length;
    const tagged = found.filter((one) => one !== null && 'words' in one);
    const texts = found.filter((one) => one !== null && 'names' in one);
    all.push({
      form: formOf(text, list.file),
      list,
      texts: tagged.length > 0 ? [...texts, ...textsOfTags(tagged, list.file)] : texts,
    });
  }
  const names = new NamePlacer(all.flatMap(({ texts }) => texts));
  const samples = new NamedTexts(place.location, wishes);
  for (const { list, texts } of all) {
    for (const one of texts) {
      const placed = names.place(one, `${list.name}:${one.line}`);
      samples.add(list, { line: one.line, text: plainLines(one.text) }, placed);
    }
  }
  const unlabelled =
    skipped === 1
      ? '1 text that nobody has labelled, or that was skipped, is left out'
      : `${plural(skipped, 'text')} that nobody has labelled, or that were skipped, are left out`;
  const listed = samples.done();
  listed.labelForm = all[0]?.form;
  const ofClasses = nameWarnings({ placeOf: () => place.location }, listed.regionNames);
  return { samples: listed, warnings: [...(skipped > 0 ? [unlabelled] : []), ...names.said(), ...ofClasses] };
}

/** What writes such a list. */
function formOf(text: string, file: string): string {
  if (isTagged(text) || !/^\s*[[{]/.test(text)) return tagLines.name;
  const [first] = objectsOf(text, file, expectedObject);
  return first && 'annotations' in first.object ? nameTasks.name : nameLines.name;
}

/** The texts of a list; null for those that nobody has labelled. */
async function readAll(
  { text, file }: TextList,
  { field }: ListedPlace,
  { encoding, of }: SampleWishes,
): Promise<(ListedText | TaggedWords | null)[]> {
  if (isTagged(text)) return [...readTaggedLines(text, file)];
  if (objectLists.test(file) || /^\s*[[{]/.test(text)) {
    return Array.from(objectsOf(text, file, expectedObject), ({ object, line }) => ofObject(object, { file, line }));
  }
  const table = nameTableIn(text);
  if (table === 'rows') return [...readNameTable(await readRows({ file, field, encoding, of }), file)];
  // The line of a header stays, so that the others keep their numbers.
  return [...readTaggedLines(table === 'lines' ? text.replace(/\S.*/, '') : text, file)];
}

class NamedTexts {
  readonly #samples: SampleList;
  readonly #written: SampleWishes['written'];
  readonly #numbers = new Map<string, number>();

  constructor(location: string, { written }: SampleWishes) {
    this.#samples = new SampleList(location);
    this.#written = written;
  }

  add({ file, name, set }: Read['list'], { line, text }: Pick<ListedText, 'line' | 'text'>, placed: PlacedText): void {
    const id = `${name}:${line}`;
    if (placed.misplaced !== undefined) {
      this.#samples.misplaced.push({ id, reason: placed.misplaced });
      return;
    }
    const boxes = placed.names.map(({ name: label, start, end }) => {
      if (!this.#numbers.has(label)) this.#numbers.set(label, this.#numbers.size);
      return { label: this.#numbers.get(label) as number, edges: [start, 0, end, 1] as const, isIgnored: false };
    });
    const regions = packRegions({ kind: 'boxes', width: 1, height: 1, boxes });
    this.#samples.push({ id, label: '', regions, file, ...this.#written?.add(text), ...(set && { set }) });
  }

  done(): SampleList {
    this.#samples.regionNames = [...this.#numbers.keys()];
    return this.#samples;
  }
}

async function listByEarlierRules(lists: AsyncIterable<TextList>, { location }: ListedPlace, wishes: SampleWishes) {
  const samples = new NamedTexts(location, wishes);
  for await (const { text, ...list } of lists) {
    const texts = isEarlierConll(text)
      ? readEarlierConll(text)
      : Array.from(objectsOf(text, list.file), ({ object, line }) => ofEarlierObject(object, line));
    for (const one of texts) samples.add(list, one, one);
  }
  return { samples: samples.done(), warnings: [] };
}
