// Shows the predictions of `thaw predict`: JSON lines as they come, and the table and the warnings at the end.

import path from 'node:path';
import { plural } from '@thaw/common/text/number-text.ts';
import type { CutText } from '@thaw/tasks/modalities/modality.ts';
import type { PredictedSegment } from '@thaw/tasks/objectives/action-detection/action-segment.ts';
import { objectiveOf } from '@thaw/tasks/tasks.ts';
import { shownPath } from '@thaw/terminal/command/paths.ts';
import type { World } from '@thaw/terminal/command/world.ts';
import { plainText } from '@thaw/terminal/display-width.ts';
import { defaultColumns } from '@thaw/terminal/text-columns.ts';
import { supportsColor } from '@thaw/terminal/view-mode.ts';
import { writeLines, writeText } from '@thaw/terminal/write-text.ts';
import type { NamedFile } from '../inputs/named-file.ts';
import type { TrainedModel } from '../model/open-trained-model.ts';
import type { LocalizationOptions } from './localizer.ts';
import type { FilePrediction } from './prediction.ts';
import { lowConfidenceHint, predictionTable } from './prediction.ts';
import { detailedPredictionLines } from './prediction-lines.ts';
import type { NamedPrediction } from './predictions-csv.ts';
import type { VideoPrediction } from './segments-csv.ts';
import { writeSegments } from './write-segments.ts';

export interface ViewOptions extends LocalizationOptions {
  readonly top: number;
  readonly json: boolean;
}

/** A prediction as the journal stores it. */
export interface SavedPrediction extends Omit<NamedPrediction, 'video'> {
  readonly cut?: CutText | undefined;
  readonly segments?: readonly PredictedSegment[] | undefined;
}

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
    const showsAll = row.moments || objectiveOf(this.#result.task).predictions.showsAll;
    this.#rows.push(showsAll ? row : { ...row, shown: row.shown.slice(0, this.#options.top) });
  }

  async finish(): Promise<void> {
    const [world, { draw }] = [this.#world, this.#options];
    const more = this.#truncated > 1 ? `; ${plural(this.#truncated - 1, 'more text')} also truncated` : '';
    if (this.#truncated > 0) writeText(world.stderr, `${this.#firstTruncation}${more}\n`);
    if (draw !== undefined && this.#videos.length > 0) {
      const page = await writeSegments(path.resolve(world.cwd, draw), this.#videos, this.#result);
      writeText(world.stderr, `view the action segments in ${plainText(shownPath(world, page))}\n`);
    }
    this.printTable();
  }

  printTable(): void {
    const [rows, { stdout, stderr }, { top, score }] = [this.#rows.splice(0), this.#world, this.#options];
    if (rows.length === 0) return;
    const { predictions: rule, evaluation } = objectiveOf(this.#result.task);
    const lines = detailedPredictionLines(rows, supportsColor(stdout));
    if (lines) writeLines(stdout, lines);
    else writeText(stdout, predictionTable(rows, { ...rule, top, columns: columnsOf(stdout) }));
    const scoreMin = score ?? this.#result.confidenceThreshold ?? evaluation.confidenceThreshold?.fallback;
    if (scoreMin !== undefined) writeText(stderr, lowConfidenceHint(rows, scoreMin));
  }
}

/** Returns the table width. Names are not shortened in a pipe or file. */
function columnsOf({ isTTY, columns = defaultColumns }: World['stdout']): number {
  return isTTY ? columns : Number.POSITIVE_INFINITY;
}
