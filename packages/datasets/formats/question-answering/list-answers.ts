// Lists question-answering samples. A sample is a question with its context; its answers are stored like entities, as
// boxes of height 1 over character offsets. Questions about the same context form a group, so no context is in two
// splits.

import { digestOf } from '@thaw/common/data/digest.ts';
import { packAnnotations } from '@thaw/common/labels/annotations.ts';
import { answer, type LabeledBox, noAnswer } from '@thaw/common/labels/label.ts';
import { type Fields, isFields } from '@thaw/common/text/parsed-fields.ts';
import { nameKey } from '@thaw/common/text/same-name.ts';
import { SampleList, type SampleListing } from '../../sample-list.ts';
import type { KnownFields } from '../accounting/input-ledger.ts';
import type { DataPath } from '../data-path.ts';
import { parquetFileNames } from '../records/parquet-file.ts';
import { csvFileNames, type RecordOptions, readRecords } from '../records/read-records.ts';
import { textOf } from '../records/read-text.ts';
import { type RecordRoles, recordSplits, roleFields, rolesOf } from '../records/record-roles.ts';
import { accountForOwnSplit, type SplitFile, splitFileFormat } from '../records/split-files.ts';
import type { ReaderOptions, SampleFormat, SampleReadOptions } from '../sample-format.ts';
import { structureIn } from '../shared/cell-values.ts';
import { type ListedQuestion, questionOf, squadIn, usedFields } from './read-answers.ts';

export const answers: SampleFormat = splitFileFormat({
  title: 'questions: SQuAD JSON, or JSONL with question, context and answers',
  names: [/\.(jsonl?|ndjson|csv|tsv)$/i, parquetFileNames],
  begins: ({ question, context, answers: given, data }) =>
    (typeof question === 'string' && (context ?? given) !== undefined) || Array.isArray(data),
  read: listAnswers,
});

async function listAnswers(
  lists: readonly SplitFile[],
  { location, field }: DataPath,
  options: ReaderOptions,
): Promise<SampleListing> {
  const { written, isUnlabeled = false, ledger } = options;
  const reading = { needsAnswers: !isUnlabeled };
  const found: (RecordRoles & { readonly list: SplitFile; readonly question: ListedQuestion })[] = [];
  const [splitField] = roleFields(options);
  for (const list of lists) {
    const { file } = list;
    for (const { fields, position } of await questionRecords(file, { ...options, field })) {
      const question = ledger.parseRow({ file, line: position }, () => questionOf(fields, { file, position }, reading));
      if (!question) continue;
      const used = [...usedFields(fields), splitField];
      ledger.useFields(fields, { used, metadata: ['title', 'plausible_answers'] }, `${file}:${position}`);
      for (const one of [structureIn(fields.answers)].flat().filter(isFields))
        ledger.useFields(one, answerFields, `${file}:${position}`);
      accountForOwnSplit(list, fields[splitField], ledger);
      found.push({ list, question, ...rolesOf(fields, options) });
    }
  }
  ledger.describe({ format: 'questions with contexts', labels: 'answer spans' });
  const splitOf = recordSplits(lists[0]?.set ? [] : found, location, options);
  const samples = new SampleList(location);
  for (const { list, question, ...roles } of found)
    add(samples, question, { list: { ...list, set: list.set ?? splitOf(roles) }, written });
  samples.annotationClasses = [answer, noAnswer];
  return { samples, warnings: [] };
}

const answerFields: KnownFields = {
  parent: 'answers',
  used: ['text', 'answer_start'],
  metadata: ['answer_end', 'answer_id', 'answer_category'],
};

/** Returns one record per question, from a SQuAD file or any file of records. */
async function questionRecords(file: string, options: RecordOptions) {
  const isCsv = csvFileNames.test(file);
  const text = isCsv || parquetFileNames.test(file) ? null : await textOf(file, options);
  const squad = text && squadIn(text);
  if (squad)
    return squad.map((one, i) => ({
      fields: options.ledger.withoutIgnored(one, file),
      position: String(one.id ?? i + 1),
    }));
  const lowercase = (object: Fields): Fields =>
    Object.fromEntries(Object.entries(object).map(([name, value]) => [knownName(name), value]));
  const knownName = (name: string): string =>
    /^(question|context|text|answers?|answer_start|is_impossible|split|title)$/.exec(
      nameKey(name).toLowerCase(),
    )?.[0] ?? name;
  return Array.from(await readRecords(file, { ...options, text }), ({ object, line }) => ({
    fields: isCsv ? lowercase(object) : object,
    position: String(line),
  }));
}

interface From {
  readonly list: SplitFile;
  readonly written: SampleReadOptions['written'];
}

function add(samples: SampleList, { position, text, context, answers, misplaced }: ListedQuestion, from: From): void {
  const { file, name, set } = from.list;
  const id = `${name}:${position}`;
  const [reason] = misplaced;
  if (reason !== undefined) samples.misplaced.push({ id, reason });
  // An answer with a wrong offset is a data error, and does not make the question unanswerable.
  if (reason !== undefined && answers.length === 0) return;
  const boxes = answers.map(
    ({ start, end }): LabeledBox => ({ label: 0, edges: [start, 0, end, 1], isIgnored: false }),
  );
  const none: LabeledBox = { label: 1, edges: [0, 0, 0, 1], isIgnored: false };
  const regions = packAnnotations({ kind: 'boxes', width: 1, height: 1, boxes: boxes.length > 0 ? boxes : [none] });
  const group = digestOf(context).slice(-16);
  samples.push({ id, label: '', group, regions, file, ...from.written?.add(text), ...(set && { set }) });
}
