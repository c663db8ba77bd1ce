// Lists texts with named entities (NER) as samples. An entity is stored as a box of height 1 over character offsets, so
// objects in images and entities in texts share one packed annotation format.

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
  title: 'texts with named entities: JSONL, or tagged words in CoNLL format',
  names: /\.(jsonl?|ndjson|conll|conll2003|bio|iob2?|txt|tsv)$/i,
  begins: hasEntities,
  read: listNames,
};
const listFormat = textListFormat(lists);
/** CSV files are tried last, because they often contain only notes about the other files. */
const tableFormat = textListFormat({ ...lists, names: /\.csv$/i });

export const entities: SampleFormat = {
  ...listFormat,
  writers: [nameLines, tagLines, nameTasks],
  find: async (dataPath, options) => (await listFormat.find(dataPath, options)) ?? tableFormat.find(dataPath, options),
};

/** Whether a file starts with tagged words. Used to infer the task. */
export function beginsWithTags(text: string): boolean {
  const lines = text.split('\n').filter((line) => line.trim() !== '' && !/^(-DOCSTART-|#)/.test(line));
  const first = lines.slice(0, 3);
  return (first.length > 1 && first.every(isTagged)) || hasWordColumns(text);
}

type Read = { readonly form: string; readonly list: Omit<TextList, 'text'>; readonly texts: readonly ListedText[] };

async function listNames(lists: AsyncIterable<TextList>, dataPath: ListedPlace, options: SampleWishes) {
  if (isReadBy(3, options.dataRules)) return listByEarlierRules(lists, dataPath, options);
  const all: Read[] = [];
  let skipped = 0;
  for await (const { text, ...list } of lists) {
    const found = await readAll({ ...list, text }, dataPath, options);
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
  const samples = new NamedTexts(dataPath.location, options);
  for (const { list, texts } of all) {
    for (const one of texts) {
      const placed = names.place(one, `${list.name}:${one.line}`);
      samples.add(list, { line: one.line, text: plainLines(one.text) }, placed);
    }
  }
  const unlabelled =
    skipped === 1
      ? 'skipped 1 text that is unlabeled or was skipped during annotation'
      : `skipped ${plural(skipped, 'text')} that are unlabeled or were skipped during annotation`;
  const listed = samples.done();
  listed.labelForm = all[0]?.form;
  const ofClasses = nameWarnings({ placeOf: () => dataPath.location }, listed.regionNames);
  return { samples: listed, warnings: [...(skipped > 0 ? [unlabelled] : []), ...names.said(), ...ofClasses] };
}

/** Returns the name of the label writer for this file's format. */
function formOf(text: string, file: string): string {
  if (isTagged(text) || !/^\s*[[{]/.test(text)) return tagLines.name;
  const [first] = objectsOf(text, file, expectedObject);
  return first && 'annotations' in first.object ? nameTasks.name : nameLines.name;
}

/** Returns the texts of a file, with null for each unlabeled text. */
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
  // Blank the header instead of removing it, to preserve line numbers.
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

async function listByEarlierRules(lists: AsyncIterable<TextList>, { location }: ListedPlace, options: SampleWishes) {
  const samples = new NamedTexts(location, options);
  for await (const { text, ...list } of lists) {
    const texts = isEarlierConll(text)
      ? readEarlierConll(text)
      : Array.from(objectsOf(text, list.file), ({ object, line }) => ofEarlierObject(object, line));
    for (const one of texts) samples.add(list, one, one);
  }
  return { samples: samples.done(), warnings: [] };
}
