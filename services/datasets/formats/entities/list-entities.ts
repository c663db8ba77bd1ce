// Lists texts with named entities (NER) as samples. An entity is stored as a box of height 1 over character offsets, so
// objects in images and entities in texts share one packed annotation format.

import { packAnnotations } from '@thaw/common/data/annotations.ts';
import { isReadBy } from '@thaw/common/data/earlier-rules.ts';
import { normalizeNewlines } from '@thaw/common/modalities/texts/read-text.ts';
import { plural } from '@thaw/common/text/number-text.ts';
import { SampleList } from '../../sample-list.ts';
import type { DataPath } from '../data-path.ts';
import { classNameWarnings } from '../folders/class-names.ts';
import { entityTasks } from '../label-studio/write-tasks.ts';
import { jsonFileNames, objectsOf } from '../records/json-objects.ts';
import { parquetFileNames } from '../records/parquet-file.ts';
import { textOf } from '../records/read-text.ts';
import type { SplitFile } from '../records/split-files.ts';
import { splitFileFormat } from '../records/split-files.ts';
import type { SampleFormat, SampleReadOptions } from '../sample-format.ts';
import { readRows } from '../tables/csv-rows.ts';
import { type AlignedText, EntityAligner } from './align-entities.ts';
import { isEarlierConll, parseEarlierObject, readEarlierConll } from './earlier-entities.ts';
import type { ListedText } from './listed-text.ts';
import { expectedObject, hasEntities, parseEntityObject } from './read-entities.ts';
import { entityTableLayout, hasWordColumns, readEntityTable } from './read-entity-table.ts';
import { isTagged, readTaggedLines } from './read-tagged-lines.ts';
import { type TaggedWords, textsOfTags } from './read-tags.ts';
import { conllWriter, doccanoWriter } from './write-entities.ts';

export const entities: SampleFormat = splitFileFormat({
  title: 'texts with named entities: JSONL, or tagged words in CoNLL format',
  // CSV files are tried last, because they often contain only notes about the other files.
  names: [/\.(jsonl?|ndjson|conll|conll2003|bio|iob2?|txt|tsv)$/i, parquetFileNames, /\.csv$/i],
  writers: [doccanoWriter, conllWriter, entityTasks],
  begins: hasEntities,
  read: listEntities,
});

/** Whether a file starts with tagged words. Used to infer the task. */
export function beginsWithTags(text: string): boolean {
  const lines = text.split('\n').filter((line) => line.trim() !== '' && !/^(-DOCSTART-|#)/.test(line));
  const first = lines.slice(0, 3);
  return (first.length > 1 && first.every(isTagged)) || hasWordColumns(text);
}

type ParsedFile = {
  /** Name of the label writer for the file's format. */
  readonly form: string;
  readonly list: SplitFile;
  readonly texts: readonly ListedText[];
};

async function listEntities(lists: readonly SplitFile[], dataPath: DataPath, options: SampleReadOptions) {
  if (isReadBy(3, options.dataRules)) return listByEarlierRules(lists, dataPath, options);
  const all: ParsedFile[] = [];
  let skipped = 0;
  for (const list of lists) {
    const text = await textOf(list.file, options);
    const found = await readAll({ ...list, text }, dataPath, options);
    skipped += found.filter((one) => one === null).length;
    const tagged = found.filter((one) => one !== null && 'words' in one);
    const texts = found.filter((one) => one !== null && 'names' in one);
    all.push({
      form: writerNameOf(text, list.file),
      list,
      texts: tagged.length > 0 ? [...texts, ...textsOfTags(tagged, list.file)] : texts,
    });
  }
  const aligner = new EntityAligner(all.flatMap(({ texts }) => texts));
  const samples = new EntitySamples(dataPath.location, options);
  for (const { list, texts } of all) {
    for (const one of texts) {
      const aligned = aligner.align(one, `${list.name}:${one.line}`);
      samples.add(list, { line: one.line, text: normalizeNewlines(one.text) }, aligned);
    }
  }
  const unlabeled =
    skipped === 1
      ? 'skipped 1 text that is unlabeled or was skipped during annotation'
      : `skipped ${plural(skipped, 'text')} that are unlabeled or were skipped during annotation`;
  const listed = samples.done();
  listed.labelForm = all[0]?.form;
  const classWarnings = classNameWarnings({ locationOf: () => dataPath.location }, listed.annotationClasses);
  return { samples: listed, warnings: [...(skipped > 0 ? [unlabeled] : []), ...aligner.warnings(), ...classWarnings] };
}

/** Returns the name of the label writer for this file's format. */
function writerNameOf(text: string, file: string): string {
  if (isTagged(text) || !/^\s*[[{]/.test(text)) return conllWriter.name;
  const [first] = objectsOf(text, file, { expected: expectedObject });
  return first && 'annotations' in first.object ? entityTasks.name : doccanoWriter.name;
}

/** Returns the texts of a file, with null for each unlabeled text. */
async function readAll(
  { text, file }: SplitFile & { readonly text: string },
  { field }: DataPath,
  { encoding, of }: SampleReadOptions,
): Promise<(ListedText | TaggedWords | null)[]> {
  if (isTagged(text)) return [...readTaggedLines(text, file)];
  if (jsonFileNames.test(file) || /^\s*[[{]/.test(text)) {
    return Array.from(objectsOf(text, file, { expected: expectedObject }), ({ object, line }) =>
      parseEntityObject(object, { file, line }),
    );
  }
  const table = entityTableLayout(text);
  if (table === 'rows') return [...readEntityTable(await readRows({ file, field, encoding, of }), file)];
  // Blank the header instead of removing it, to preserve line numbers.
  return [...readTaggedLines(table === 'lines' ? text.replace(/\S.*/, '') : text, file)];
}

class EntitySamples {
  readonly #samples: SampleList;
  readonly #written: SampleReadOptions['written'];
  readonly #numbers = new Map<string, number>();

  constructor(location: string, { written }: SampleReadOptions) {
    this.#samples = new SampleList(location);
    this.#written = written;
  }

  add(
    { file, name, set }: ParsedFile['list'],
    { line, text }: Pick<ListedText, 'line' | 'text'>,
    aligned: AlignedText,
  ): void {
    const id = `${name}:${line}`;
    if (aligned.misplaced !== undefined) {
      this.#samples.misplaced.push({ id, reason: aligned.misplaced });
      return;
    }
    const boxes = aligned.names.map(({ name: label, start, end }) => {
      if (!this.#numbers.has(label)) this.#numbers.set(label, this.#numbers.size);
      return { label: this.#numbers.get(label) as number, edges: [start, 0, end, 1] as const, isIgnored: false };
    });
    const regions = packAnnotations({ kind: 'boxes', width: 1, height: 1, boxes });
    this.#samples.push({ id, label: '', regions, file, ...this.#written?.add(text), ...(set && { set }) });
  }

  done(): SampleList {
    this.#samples.annotationClasses = [...this.#numbers.keys()];
    return this.#samples;
  }
}

async function listByEarlierRules(lists: readonly SplitFile[], { location }: DataPath, options: SampleReadOptions) {
  const samples = new EntitySamples(location, options);
  for (const list of lists) {
    const text = await textOf(list.file, options);
    const texts = isEarlierConll(text)
      ? readEarlierConll(text)
      : Array.from(objectsOf(text, list.file), ({ object, line }) => parseEarlierObject(object, line));
    for (const one of texts) samples.add(list, one, one);
  }
  return { samples: samples.done(), warnings: [] };
}
