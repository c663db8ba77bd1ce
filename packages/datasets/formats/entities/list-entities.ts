// Lists texts with named entities (NER) as samples. An entity is stored as a box of height 1 over character offsets, so
// objects in images and entities in texts share one packed annotation format.

import { splitNames } from '@thaw/common/data/manifest.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { packAnnotations } from '@thaw/common/labels/annotations.ts';
import { offsetConverter } from '@thaw/common/text/characters.ts';
import { normalizeNewlines } from '@thaw/tasks/modalities/texts/read-text.ts';
import { identifiersIn, wordsIn } from '@thaw/tasks/modalities/texts/word-segmentation.ts';
import { SampleList } from '../../sample-list.ts';
import type { DataPath } from '../data-path.ts';
import { classNameWarnings } from '../folders/class-names.ts';
import { agreedRecords } from '../label-studio/agreed-results.ts';
import { entityTasks } from '../label-studio/write-tasks.ts';
import { type LabelWriter, labelOf, type SuggestedSample } from '../label-writer.ts';
import { jsonFileNames } from '../records/json-objects.ts';
import { parquetFileNames } from '../records/parquet-file.ts';
import { type RecordOptions, readRecords } from '../records/read-records.ts';
import { textOf } from '../records/read-text.ts';
import { recordSplits } from '../records/record-roles.ts';
import { accountForOwnSplit, type SplitFile, splitFileFormat } from '../records/split-files.ts';
import type { ReaderOptions, SampleFormat, SampleReadOptions } from '../sample-format.ts';
import { tieError } from '../shared/votes.ts';
import { readRows } from '../tables/csv-rows.ts';
import { type AlignedText, EntityAligner } from './align-entities.ts';
import type { ListedText } from './listed-text.ts';
import { expectedObject, hasEntities, parseEntityObject } from './read-entities.ts';
import { entityTableLayout, hasWordColumns, readEntityTable } from './read-entity-table.ts';
import { isTagged, readTaggedLines } from './read-tagged-lines.ts';
import { type TaggedWords, textsOfTags } from './read-tags.ts';

export const doccanoWriter: LabelWriter = {
  name: 'doccano',
  of: 'entities',
  extension: '.jsonl',
  write: (samples) => {
    const lines = samples.map((sample) => {
      const { text, names } = entitiesIn(sample);
      return `${JSON.stringify({ text, label: names.map(({ name, start, end }) => [start, end, name]) })}\n`;
    });
    return [{ path: 'labels.jsonl', content: lines.join('') }];
  },
};

/** Writes texts with predicted entities, as Doccano JSONL or in CoNLL format. */
export const conllWriter: LabelWriter = {
  name: 'conll',
  of: 'entities',
  extension: '.conll',
  write(samples, { classes }) {
    const nameWithSpace = classes.find((name) => /\s/.test(name));
    if (nameWithSpace !== undefined) {
      const expected = 'expected a name without whitespace, or use --as doccano';
      throw new ThawError('NotSupported', `--as conll: the class "${nameWithSpace}" is not a valid tag; ${expected}`);
    }
    const texts = samples.map((sample) => `${taggedWords(sample).join('')}\n`);
    return [{ path: 'labels.conll', content: texts.join('') }];
  },
};

/** CSV files come late, because they often contain only notes about the other files. */
export const entityFileNames = [
  /\.(jsonl?|ndjson|conll|conll2003|bio|iob2?|txt|tsv)$/i,
  parquetFileNames,
  /\.csv$/i,
  /\.(train|dev|test[ab]?)$/,
];

export const entities: SampleFormat = splitFileFormat({
  title: 'texts with named entities: JSONL, or tagged words in CoNLL format',
  names: entityFileNames,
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

async function listEntities(lists: readonly SplitFile[], dataPath: DataPath, options: ReaderOptions) {
  const { ledger } = options;
  const all: ParsedFile[] = [];
  for (const list of lists) {
    const { form, found } = await readAll(list.file, { ...options, field: dataPath.field });
    const count = found.filter((one) => one === null).length;
    if (count > 0) ledger.skip({ kind: 'row', name: 'unlabeled', location: list.file, count });
    const read = found.flatMap((one) => one ?? []);
    const [tagged, texts] = [read.filter((one) => 'words' in one), read.filter((one) => 'names' in one)];
    all.push({ form, list, texts: [...texts, ...textsOfTags(tagged, list.file)] });
  }
  ledger.describe({ format: 'texts with named entities' });
  const allTexts = all.flatMap(({ texts }) => texts);
  const [aligner, splitOf] = [
    new EntityAligner(allTexts),
    recordSplits(lists[0]?.set ? [] : allTexts, dataPath.location, options),
  ];
  const samples = new EntitySamples(dataPath.location, options);
  for (const { list, texts } of all) {
    for (const one of texts) {
      accountForOwnSplit(list, one.split, ledger);
      const aligned = aligner.align(one, `${list.name}:${one.line}`);
      samples.add({ ...list, set: list.set ?? splitOf(one) }, { ...one, text: normalizeNewlines(one.text) }, aligned);
    }
  }
  const listed = samples.done();
  listed.labelForm = all[0]?.form;
  const classWarnings = classNameWarnings({ locationOf: () => dataPath.location }, listed.annotationClasses);
  return { samples: listed, warnings: [...undividedWarnings(all), ...aligner.warnings(), ...classWarnings] };
}

/** A single sentence is shorter than this. */
const sentenceCharactersMax = 1000;

/** Warns about a CoNLL dataset whose files are one long sentence each, unless there are enough files to be documents. */
function undividedWarnings(all: readonly ParsedFile[]): string[] {
  return (all.length > splitNames.length ? [] : all).flatMap(({ form, list, texts: [first, second] }) => {
    const isUndivided = form === conllWriter.name && first && !second && first.text.length > sentenceCharactersMax;
    return isUndivided ? [`${list.name} is read as one text; put an empty line between its sentences`] : [];
  });
}

/** Returns the texts of a file, with null for each unlabeled text, and the name of its format's label writer. */
async function readAll(
  file: string,
  options: ReaderOptions & RecordOptions,
): Promise<{ readonly form: string; readonly found: readonly (ListedText | TaggedWords | null | undefined)[] }> {
  const { ledger } = options;
  const text = parquetFileNames.test(file) ? null : await textOf(file, options);
  if (text === null || (!isTagged(text) && (jsonFileNames.test(file) || /^\s*[[{]/.test(text)))) {
    const listed = await readRecords(file, { ...options, text, expected: expectedObject });
    const records = agreedRecords(listed, ({ line, position = line }) =>
      ledger.rejectRow({ file, line: position }, tieError(`${file}:${position}`)),
    );
    const found = records.map(({ object, line, position = line }) =>
      ledger.parseRow({ file, line: position }, () => parseEntityObject(object, { file, line }, options)),
    );
    return { form: records[0]?.object.annotations ? entityTasks.name : doccanoWriter.name, found };
  }
  const [form, table] = [conllWriter.name, isTagged(text) ? null : entityTableLayout(text)];
  if (table === 'rows')
    return {
      form,
      found: [...readEntityTable(await readRows({ ...options, file, encoding: options.encoding }), file, options)],
    };
  ledger.describe({ format: 'CoNLL', labels: 'the tag of each word' });
  // Blank the header instead of removing it, to preserve line numbers.
  return { form, found: [...readTaggedLines(table === 'lines' ? text.replace(/\S.*/, '') : text, file, ledger)] };
}

class EntitySamples {
  readonly #samples: SampleList;
  readonly #written: SampleReadOptions['written'];
  readonly #numbers = new Map<string, number>();

  constructor(location: string, { written }: SampleReadOptions) {
    this.#samples = new SampleList(location);
    this.#written = written;
  }

  add({ file, name, set }: ParsedFile['list'], { line, text, group, names }: ListedText, aligned: AlignedText): void {
    const id = `${name}:${line}`;
    if (aligned.misplaced !== undefined) {
      this.#samples.misplaced.push({ id, reason: aligned.misplaced });
      if ((set ?? 'train') === 'train')
        this.#samples.missingClasses.push(...new Set(names.flatMap(({ classes }) => classes)));
      return;
    }
    const boxes = aligned.names.map(({ name: label, start, end }) => {
      if (!this.#numbers.has(label)) this.#numbers.set(label, this.#numbers.size);
      return { label: this.#numbers.get(label) as number, edges: [start, 0, end, 1] as const, isIgnored: false };
    });
    const regions = packAnnotations({ kind: 'boxes', width: 1, height: 1, boxes });
    this.#samples.push({
      id,
      label: '',
      regions,
      file,
      ...this.#written?.add(text),
      ...(set && { set }),
      ...(group && { group }),
    });
  }

  done(): SampleList {
    this.#samples.annotationClasses = [...this.#numbers.keys()];
    return this.#samples;
  }
}

/** Returns one line per word, with its BIO tag. An identifier is one word, unless an entity starts or ends inside it. */
function taggedWords(sample: SuggestedSample): string[] {
  const { text, names } = entitiesIn(sample);
  const boundaries = names.flatMap(({ start, end }) => [start, end]);
  const identifiers = identifiersIn(text).filter(({ start, end }) => !boundaries.some((at) => start < at && at < end));
  const others = wordsIn(text).filter(
    (word) => !identifiers.some(({ start, end }) => start <= word.start && word.start < end),
  );
  const words = [...identifiers, ...others].sort((a, b) => a.start - b.start);
  return words.map(({ start, end }) => {
    const entity = names.find((name) => start < name.end && end > name.start);
    const tag = entity ? `${entity.start >= start ? 'B' : 'I'}-${entity.name}` : 'O';
    return `${text.slice(start, end)}\t${tag}\n`;
  });
}

function entitiesIn(sample: SuggestedSample): AlignedText & { readonly text: string } {
  const [text] = sample.texts ?? [''];
  const indexOf = offsetConverter(text, 'characters');
  const names = labelOf(sample, 'entities').entities.map(({ class: name, start, end }) => {
    return { name, start: indexOf(start) ?? text.length, end: indexOf(end) ?? text.length };
  });
  return { text, names };
}
