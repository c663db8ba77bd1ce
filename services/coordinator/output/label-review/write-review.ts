// Turns a trainer's label scores into the report's field and a table of all samples (ADR 62). A job can train on the table,
// and then has the same IDs, groups and splits. No error of the review fails the export.

import { writeFile } from 'node:fs/promises';
import path from 'node:path';
import { setImmediate as turn } from 'node:timers/promises';
import { type DataManifest, splitNames } from '@thaw/common/data/manifest.ts';
import { messageOf } from '@thaw/common/errors/thaw-error.ts';
import { writeAtomicWith } from '@thaw/common/system/write-file.ts';
import { type Cell, csvLines } from '@thaw/common/text/csv-text.ts';
import { perSplit } from '@thaw/datasets/splits/per-split.ts';
import type { LabelScores__Output } from '@thaw/proto/gen/thaw/v1/LabelScores.ts';
import type { BlobStore } from '@thaw/results/output-folder/blob-store.ts';
import { clearTables } from '@thaw/results/output-folder/review-tables.ts';
import { digestOfFile, markOutputs } from '@thaw/results/output-marks.ts';
import type { LabelReview, SuspiciousLabel } from '@thaw/results/report.ts';
import {
  bySuspicion,
  decodeScores,
  type ReviewedSample,
  reviewedSamples,
} from '@thaw/tasks/probes/label-review/label-scores.ts';
import { type InputCells, openInputCells, type ReviewedJob } from './input-cells.ts';

export interface ReviewOptions {
  readonly out: string;
  readonly prepared: ReviewedJob;
  readonly blobs: Pick<BlobStore, 'read'>;
}

/** The report lists this many samples, and at most this share of a small dataset. Each needs a thumbnail. */
const listedMax = { samples: 20, share: 0.05 };
const marginDecimals = 4;
const rowsPerWrite = 4096;

/** Returns undefined if the trainers have reported no review. */
export async function writeLabelReview(
  reported: LabelScores__Output | undefined,
  { out, prepared, blobs }: ReviewOptions,
): Promise<LabelReview | undefined> {
  const without = (skipped: string): LabelReview => ({ skipped, scored: {}, suspicious: 0, listed: [] });
  try {
    const file = await clearTables(out, prepared.job.data.source);
    if (!reported?.digest) return reported && without(reported.skipped);
    const ranking = rankingOf(prepared.manifest, await blobs.read(reported.digest));
    const inputs = openInputCells(prepared);
    await writeTable(file, tableLines(prepared.manifest, ranking, inputs)).finally(inputs.close);
    return {
      ...summaryOf(ranking),
      table: path.basename(file),
      ...(inputs.columns.length === 0 && { hasOnlyIds: true }),
    };
  } catch (thrown) {
    return reported && without(`the table could not be written: ${messageOf(thrown)}`);
  }
}

/** `margin` is NaN for a sample that was not scored, and `suggestion` is empty unless the margin is negative. */
type Ranking = () => Generator<readonly [ReviewedSample, SuspiciousLabel]>;

function rankingOf({ sets, classes }: DataManifest, blob: Uint8Array): Ranking {
  const samples = reviewedSamples({ sets });
  const scores = decodeScores(blob, samples.length);
  const order = bySuspicion(scores);
  return function* () {
    for (const position of order) {
      const sample = samples[position] as ReviewedSample;
      const { ids, labels } = sets[sample.set];
      const margin = Number(scores.margins[position]?.toFixed(marginDecimals));
      const label = classes[labels[sample.index] as number] as string;
      const suggestion = margin < 0 ? (classes[scores.rivals[position] as number] as string) : '';
      yield [sample, { split: sample.set, id: ids.at(sample.index) as string, label, suggestion, margin }];
    }
  };
}

function summaryOf(ranking: Ranking): LabelReview {
  const scored = { ...perSplit(() => 0) };
  const first: SuspiciousLabel[] = [];
  let [samples, suspicious] = [0, 0];
  for (const [{ set }, row] of ranking()) {
    samples += 1;
    if (!Number.isNaN(row.margin)) scored[set] += 1;
    if (row.margin < 0 && suspicious++ < listedMax.samples) first.push(row);
  }
  return { scored, suspicious, listed: first.slice(0, Math.ceil(listedMax.share * samples)) };
}

async function* tableLines({ sets }: DataManifest, ranking: Ranking, inputs: InputCells): AsyncGenerator<string> {
  const hasGroups = splitNames.some((set) => sets[set].groups);
  let rows: Cell[][] = [
    [...inputs.columns, 'label', 'suggestion', 'margin', 'split', ...(hasGroups ? ['group'] : []), 'id'],
  ];
  for (const [sample, { label, suggestion, margin, split, id }] of ranking()) {
    const group = hasGroups ? [sets[split].groups?.at(sample.index)] : [];
    rows.push([...inputs.of(sample), label, suggestion, Number.isNaN(margin) ? null : margin, split, ...group, id]);
    if (rows.length < rowsPerWrite) continue;
    yield csvLines(rows);
    rows = [];
    await turn();
  }
  yield csvLines(rows);
}

/** The mark comes first, so that a table never looks edited after a crash. */
function writeTable(file: string, lines: AsyncIterable<string>): Promise<void> {
  return writeAtomicWith(file, 'writing the label review', async (temporary) => {
    await writeFile(temporary, lines, { flag: 'wx' });
    const sha256 = await digestOfFile(temporary);
    await markOutputs(path.dirname(file), [{ kind: 'other', name: path.basename(file), sha256 }]);
  });
}
