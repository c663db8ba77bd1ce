// The columns of a review table that name each sample's input, in the form in which a job reads a table.

import { closeSync, openSync, readSync } from 'node:fs';
import path from 'node:path';
import { timeRangeOf } from '@thaw/common/data/manifest.ts';
import { requireContent, sampleFile } from '@thaw/common/data/sample-file.ts';
import { type Cell, formulaSafePath } from '@thaw/common/text/csv-text.ts';
import { textRows } from '@thaw/datasets/chunking/text-rows.ts';
import { perSplit } from '@thaw/datasets/splits/per-split.ts';
import type { PreparedJob } from '@thaw/plan/prepared-job.ts';
import { splitQuestion } from '@thaw/tasks/modalities/texts/question-text.ts';
import type { ReviewedSample } from '@thaw/tasks/probes/label-review/label-scores.ts';

export interface InputCells {
  /** Empty if a table cannot name the samples, such as the members of a tar file. */
  readonly columns: readonly string[];
  of(sample: ReviewedSample): Cell[];
  close?(): void;
}

export type ReviewedJob = Pick<PreparedJob, 'job' | 'manifest' | 'dataRoot' | 'remote' | 'texts'>;
type Dataset = NonNullable<PreparedJob['texts']>;

export function openInputCells({ job, manifest, dataRoot: root, remote, texts }: ReviewedJob): InputCells {
  if (!texts) return fileCells({ manifest, root, ...(remote && { remote }) });
  const isExtracted = texts.manifest.sets.train.paths.at(0)?.endsWith('.texts');
  const cells = isExtracted ? textCells(texts, 'hasPairs' in job.model.preprocessing) : fileCells(texts);
  const rows = perSplit((set) => textRows(texts.manifest.sets[set], manifest.sets[set]));
  return { ...cells, of: ({ set, index }) => cells.of({ set, index: rows[set][index] as number }) };
}

/** Local paths are absolute, so that the table can be moved. A remote table can only name files relative to its folder. */
function fileCells({ manifest: { sets }, root, remote }: Dataset): InputCells {
  if (sets.train.offsets) return { columns: [], of: () => [] };
  return {
    columns: sets.train.timeRanges ? ['path', 'start', 'end'] : ['path'],
    of({ set, index }) {
      const [file, range] = [sets[set].paths.at(index) as string, timeRangeOf(sets[set], index)];
      return [remote ? formulaSafePath(file) : path.resolve(root, file), ...(range ? [range.start, range.end] : [])];
    },
  };
}

/** All texts are in one file. Reads are synchronous, because one await per row would slow down large tables. */
function textCells({ manifest, root }: Dataset, hasPairs: boolean): InputCells {
  const handle = openSync(sampleFile(manifest, root, { set: 'train', index: 0 }).file, 'r');
  return {
    columns: hasPairs ? ['text', 'text_pair'] : ['text'],
    of(position) {
      const sample = sampleFile(manifest, root, position);
      const bytes = Buffer.alloc(sample.bytes ?? 0);
      readSync(handle, bytes, 0, bytes.length, sample.offset ?? 0);
      requireContent(sample, bytes);
      if (!hasPairs) return [String(bytes)];
      const { question, text } = splitQuestion(String(bytes));
      return [question, text];
    },
    close: () => closeSync(handle),
  };
}
