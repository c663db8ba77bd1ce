// Shows the predictions of `thaw predict`: JSON lines as they come, and the table and the warnings at the end.

import path from 'node:path';
import { writeFileAtomic } from '@thaw/common/system/write-file.ts';
import { plural, timeText } from '@thaw/common/text/number-text.ts';
import { markTable } from '@thaw/datasets/own-outputs/mark-file.ts';
import { isMountedPath } from '@thaw/datasets/storage/mounts.ts';
import { segmentsPage } from '@thaw/pages/actions/segments-page.ts';
import type { CutText } from '@thaw/tasks/modalities/modality.ts';
import type { PredictedSegment } from '@thaw/tasks/objectives/action-detection/action-segment.ts';
import type { FormattedPrediction } from '@thaw/tasks/objectives/objective.ts';
import { modalityOf, objectiveOf } from '@thaw/tasks/tasks.ts';
import { shownPath } from '@thaw/terminal/command/paths.ts';
import type { World } from '@thaw/terminal/command/world.ts';
import { plainText } from '@thaw/terminal/display-width.ts';
import { type Line, span } from '@thaw/terminal/styled-line.ts';
import { defaultColumns } from '@thaw/terminal/text-columns.ts';
import { supportsColor } from '@thaw/terminal/view-mode.ts';
import { writeLines, writeText } from '@thaw/terminal/write-text.ts';
import { fileOrRange, type NamedFile } from '../inputs/named-file.ts';
import type { TrainedModel } from '../model/open-trained-model.ts';
import { classifiesRecordings } from '../process/recordings.ts';
import type { LocalizationOptions } from './localizer.ts';
import { bestScoreText, type FilePrediction, lowConfidenceHint, nothing, predictionTable } from './prediction.ts';
import type { NamedPrediction } from './predictions-csv.ts';
import { pathFrom, segmentsCsv, type VideoPrediction } from './segments-csv.ts';

export interface ViewOptions extends LocalizationOptions {
  readonly top: number;
  readonly json: boolean;
}

/** A prediction as the journal stores it. */
export interface SavedPrediction extends Omit<NamedPrediction, 'video'> {
  readonly cut?: CutText | undefined;
  readonly segments?: readonly PredictedSegment[] | undefined;
}

const activity = 'writing the action segments';

export class PredictionView {
  readonly #world: World;
  readonly #result: TrainedModel;
  readonly #options: ViewOptions;
  /** The table is printed at once, because all rows determine the widths of its columns. */
  readonly #rows: FilePrediction[] = [];
  readonly #videos: VideoPrediction[] = [];
  #truncated = 0;
  #firstTruncation = '';

  constructor(world: World, result: TrainedModel, options: ViewOptions) {
    this.#world = world;
    this.#result = result;
    this.#options = options;
  }

  add(sample: NamedFile, { name, fields, cut, segments }: SavedPrediction): void {
    if (segments && this.#options.draw !== undefined) this.#videos.push({ ...sample, moments: segments });
    if (cut && this.#truncated++ === 0)
      this.#firstTruncation = `${plainText(name)} has ${cut.tokens} tokens: truncated to the first ${cut.read}`;
    if (this.#options.json) writeText(this.#world.stdout, `${JSON.stringify({ file: name, ...fields })}\n`);
  }

  addRow(row: FilePrediction): void {
    const { task } = this.#result;
    const showsAll = modalityOf(task).windows || objectiveOf(task).predictions.showsAll;
    this.#rows.push(showsAll ? row : { ...row, shown: row.shown.slice(0, this.#options.top) });
  }

  async finish(): Promise<void> {
    const [world, { draw }] = [this.#world, this.#options];
    const more = this.#truncated > 1 ? `; ${plural(this.#truncated - 1, 'more text')} also truncated` : '';
    if (this.#truncated > 0) writeText(world.stderr, `${this.#firstTruncation}${more}\n`);
    if (draw !== undefined && this.#videos.length > 0) {
      const page = await writeSegments(path.resolve(world.cwd, draw), this.#videos, this.#result);
      writeText(world.stderr, `view the action segments in ${plainText(shownPath(world, page))}\n`);
    } else if (draw !== undefined && classifiesRecordings(this.#result.task))
      writeText(
        world.stderr,
        '--draw: nothing to draw; only a video much longer than the training clips has a timeline\n',
      );
    this.printTable();
  }

  printTable(): void {
    const [rows, { stdout, stderr }, { top, score }] = [this.#rows.splice(0), this.#world, this.#options];
    if (rows.length === 0) return;
    const { predictions: rule, evaluation } = objectiveOf(this.#result.task);
    const isClassifier = classifiesRecordings(this.#result.task);
    const lines = isClassifier ? null : detailedPredictionLines(rows, supportsColor(stdout));
    if (lines) writeLines(stdout, lines);
    else writeText(stdout, predictionTable(rows, { ...rule, top, columns: columnsOf(stdout) }));
    if (isClassifier) writeLines(stdout, rows.flatMap(timelineLines));
    const scoreMin = score ?? this.#result.confidenceThreshold ?? evaluation.confidenceThreshold?.fallback;
    if (scoreMin !== undefined) writeText(stderr, lowConfidenceHint(rows, scoreMin));
  }
}

/** Returns the table width. Names are not shortened in a pipe or file. */
function columnsOf({ isTTY, columns = defaultColumns }: World['stdout']): number {
  return isTTY ? columns : Number.POSITIVE_INFINITY;
}

/**
 * Formats multi-line predictions for the terminal: a question's answer in its context, or the action segments of a
 * video. Returns null if the predictions fit in a table. With `color`, the answer span is colored instead of bracketed.
 */
export function detailedPredictionLines(predictions: readonly FilePrediction[], color: boolean): Line[] | null {
  if (predictions.some(({ moments }) => moments)) return predictions.flatMap(segmentLines);
  const quoted = predictions.flatMap(({ shown, quote }) => (quote ? [{ shown, quote }] : []));
  if (quoted.length === 0) return null;
  return quoted.flatMap(({ shown: [first], quote }) => {
    const [prediction = '', score = ''] = first ?? [];
    return [
      [span(quote.question, 'bold')],
      [span(`  ${prediction}  `, 'good'), span(score, 'dim')],
      ...quoteLines(quote, color),
    ];
  });
}

function quoteLines({ before, found, after }: NonNullable<FormattedPrediction['quote']>, color: boolean): Line[] {
  if (found === '') return [];
  return [[span(`  ${before}`), span(color ? found : `[${found}]`, 'good'), span(after)]];
}

/** Lists the action segments of a video in time order. */
function segmentLines(video: FilePrediction): Line[] {
  const { name, shown } = video;
  const found = shown.length > 0 ? shown : [[nothing, bestScoreText(video)] as const];
  return [[span(name, 'bold')], ...found.map(([prediction, score]) => [span(`  ${prediction}  `), span(score, 'dim')])];
}

/** Lists the segments of a classifier's long recording, after an empty line. */
function timelineLines({ name, moments = [] }: FilePrediction): Line[] {
  const shown = moments.map(
    (one) => [`${timeText(one.start)} to ${timeText(one.end)} ${one.class}`, one.score.toFixed(2)] as const,
  );
  return shown.length > 0 ? [[], ...segmentLines({ name, shown })] : [];
}

/** Writes action segments as a video player page and a CSV file, and returns the page's path. Throws StorageFailed. */
export async function writeSegments(
  folder: string,
  videos: readonly VideoPrediction[],
  { name, task }: Pick<TrainedModel, 'name' | 'task'>,
): Promise<string> {
  const { secondsOf } = modalityOf(task);
  const shown = await Promise.all(
    videos.map(async (video) => {
      const seconds = isMountedPath(video.file) ? null : ((await secondsOf?.(fileOrRange(video))) ?? null);
      return { video: { name: video.name, path: pathFrom(folder, video), seconds }, moments: video.moments };
    }),
  );
  const { table, page } = segmentFiles(folder);
  await writeFileAtomic(table, segmentsCsv(videos, folder), activity);
  await markTable(table);
  await writeFileAtomic(page, segmentsPage(name, shown), activity);
  return page;
}

export function segmentFiles(folder: string) {
  return { table: path.join(folder, 'moments.csv'), page: path.join(folder, 'moments.html') };
}
