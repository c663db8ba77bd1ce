// Lists question-answering samples. A sample is a question with its context; its answers are stored like entities, as
// boxes of height 1 over character offsets. Questions about the same context form a group, so no context is in two
// splits.

import { packAnnotations } from '@thaw/common/data/annotations.ts';
import { digestOf } from '@thaw/common/data/digest.ts';
import { answer, noAnswer } from '@thaw/common/modalities/texts/question-text.ts';
import type { LabeledBox } from '@thaw/common/objectives/label.ts';
import { nameKey } from '@thaw/common/text/same-name.ts';
import { SampleList } from '../../sample-list.ts';
import { parquetFileNames } from '../records/parquet-file.ts';
import { textOf } from '../records/read-text.ts';
import type { SplitFile } from '../records/split-files.ts';
import { splitFileFormat } from '../records/split-files.ts';
import type { SampleFormat, SampleReadOptions } from '../sample-format.ts';
import { readRows } from '../tables/csv-rows.ts';
import type { CsvRows } from '../tables/table-rows.ts';
import { type ListedQuestion, type QuestionOptions, questionOf, readQuestions } from './read-answers.ts';

export const answers: SampleFormat = splitFileFormat({
  title: 'questions: SQuAD JSON, or JSONL with question, context and answers',
  names: [/\.(jsonl?|ndjson|csv|tsv)$/i, parquetFileNames],
  begins: ({ question, data }) => typeof question === 'string' || Array.isArray(data),
  async read(lists, { location, field }, { encoding, of, written, dataRules, isAsked = false }) {
    const reading = { needsAnswers: !isAsked, dataRules };
    const samples = new SampleList(location);
    for (const list of lists) {
      const questions = /\.[ct]sv$/i.test(list.name)
        ? questionRows(await readRows({ file: list.file, field, encoding, of, dataRules }), list.file, reading)
        : readQuestions(await textOf(list.file, { encoding, dataRules }), list.file, reading);
      for (const one of questions) add(samples, one, { list, written });
    }
    samples.annotationClasses = [answer, noAnswer];
    return { samples, warnings: [] };
  },
});

/** Reads questions from the rows of a table. */
function* questionRows({ header, rows }: CsvRows, file: string, reading: QuestionOptions): Generator<ListedQuestion> {
  const names = header.map((name) => nameKey(name).toLowerCase());
  for (const { values, line } of rows) {
    const fields = Object.fromEntries(names.map((name, i) => [name, values[i]]));
    yield questionOf(fields, { file, place: String(line) }, reading);
  }
}

interface From {
  readonly list: SplitFile;
  readonly written: SampleReadOptions['written'];
}

function add(samples: SampleList, { place, text, context, answers, misplaced }: ListedQuestion, from: From): void {
  const { file, name, set } = from.list;
  const id = `${name}:${place}`;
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
