// Collects the page's inputs other than the report: the event log, and thumbnails of the worst mistakes,
// suspicious labels and near-duplicates.

import { columnsOf, type DataManifest, type SplitName, timeRangeOf } from '@thaw/common/data/manifest.ts';
import type { RemoteFiles } from '@thaw/common/data/remote-files.ts';
import { type InputTransform, inverse, type SampleSize } from '@thaw/common/labels/affine.ts';
import { type Annotations, annotationsOfLabel, isSpatial, unpackAnnotations } from '@thaw/common/labels/annotations.ts';
import { transformAnnotations } from '@thaw/common/labels/transform-annotations.ts';
import type { ResolvedJob } from '@thaw/job/resolved-job.ts';
import type { Report } from '@thaw/results/report.ts';
import { readRunSummary } from '@thaw/results/run-files.ts';
import type { KeptSample } from '@thaw/tasks/evaluation/totals.ts';
import type { Overlay, TokenizerFiles } from '@thaw/tasks/modalities/modality.ts';
import { decodeRetainedAnnotations } from '@thaw/tasks/objectives/retained-annotations.ts';
import { labelRulesOf, modalityOf } from '@thaw/tasks/tasks.ts';
import { runHistory } from '../../run-history.ts';
import { reportPage } from './report-page.ts';
import { makeThumbnails, type ShownFile, type Thumbnail } from './thumbnails.ts';

/** Maximum number of near-duplicate pairs shown. Each thumbnail adds up to 24 KiB. */
const pairsShownMax = 8;
const examplesShownMax = 4;

export interface PageSources {
  readonly report: Report;
  readonly job: ResolvedJob;
  readonly origin: string;
  readonly manifest: DataManifest;
  /** Folder that the manifest's relative paths start from. */
  readonly dataRoot: string;
  readonly remote?: RemoteFiles;
  /** Tokenizer files of a text model. */
  readonly tokenizer?: TokenizerFiles;
  /** The highest-ranked errors that the test evaluation retained, in the order of the report's worst mistakes. */
  readonly kept?: readonly KeptSample[];
  /** Test samples that a detector predicted without an error. */
  readonly correct?: readonly KeptSample[];
  /** Path of events.jsonl, which may be missing. */
  readonly eventsFile: string;
  /** When the job ended, in milliseconds since 1970. */
  readonly endedAt: number;
}

interface Tested {
  readonly job: Pick<ResolvedJob, 'task' | 'model'>;
  readonly manifest: DataManifest;
}

/** Makes the page's text. Throws StorageFailed when the event log exists but cannot be read. */
export async function makeReportPage({
  manifest,
  tokenizer,
  kept = [],
  correct = [],
  dataRoot,
  remote,
  eventsFile,
  ...shown
}: PageSources): Promise<string> {
  const fileOf = filesById(manifest);
  const marked = mistakeOverlays(kept, { job: shown.job, manifest });
  const mistakes = shown.report.test.worstMistakes.map(({ id }, i) => ({ ...fileOf('test', id), marked: marked[i] }));
  const settings = { ...shown.job.model.preprocessing, tokenizer };
  const options = { root: dataRoot, remote, modality: modalityOf(shown.job.task), settings, names: manifest.classes };
  const thumbnails = await makeThumbnails(mistakes, options);
  const examples = await Promise.all(
    correct.slice(0, examplesShownMax).map(async (one) => {
      const id = manifest.sets.test.ids.at(one.sample) as string;
      const [overlays] = mistakeOverlays([one], { job: shown.job, manifest });
      const [thumbnail] = await makeThumbnails([{ ...fileOf('test', id), marked: overlays }], options);
      return { id, thumbnail };
    }),
  );
  const duplicatePairs = (shown.report.nearDuplicates?.listed ?? []).slice(0, pairsShownMax);
  const nearDuplicatePairs = await Promise.all(
    duplicatePairs.map(async ({ set, id, other }) => {
      const files = [fileOf(set, id), fileOf(other.set, other.id)];
      return (await makeThumbnails(files, options)) as [Thumbnail, Thumbnail];
    }),
  );
  const suspects = (shown.report.labelReview?.listed ?? []).map(({ split, id }) => fileOf(split, id));
  const suspectThumbnails = await makeThumbnails(suspects, options);
  const history = runHistory(shown.report.stages, await readRunSummary(eventsFile));
  return reportPage({ ...shown, history, thumbnails, examples, suspectThumbnails, nearDuplicatePairs });
}

/**
 * Returns a function that finds a sample's file, or takes its id as the path where the manifest has no such sample. It
 * searches all samples, so it is meant for a few.
 */
function filesById({ sets }: DataManifest): (set: SplitName, id: string) => ShownFile {
  return (set, id) => {
    const { ids, paths, offsets, byteLengths } = sets[set];
    let row = 0;
    for (const known of ids) {
      const piece = offsets && { offset: offsets[row], bytes: byteLengths[row] };
      if (known === id) return { path: paths.at(row) as string, timeRange: timeRangeOf(sets[set], row), piece };
      row += 1;
    }
    return { path: id };
  };
}

/** Returns the overlays of each retained test sample; empty for tasks without spatial labels. */
export function mistakeOverlays(samples: readonly KeptSample[], { job, manifest }: Tested): readonly Overlay[][] {
  const { regions } = columnsOf(manifest, 'test');
  const { skeleton } = manifest;
  const transformFor = modalityOf(job.task).coordinateTransformer?.({ settings: job.model.preprocessing, augment: [] });
  if (!regions || !transformFor || labelRulesOf(job.task).stored === 'classSet') return [];
  return samples.map(({ sample, about }) => {
    const truth = unpackAnnotations(regions.at(sample) as Uint8Array);
    const predicted = decodeRetainedAnnotations(about);
    const predictionOverlays = predicted
      ? [{ regions: toOriginalCoordinates(predicted, transformFor(truth, null), truth) }]
      : [];
    return [...predictionOverlays, { regions: truth, isTruth: true }].map((one) => ({
      ...one,
      ...(skeleton && { skeleton }),
    }));
  });
}

/** Maps annotations from model input coordinates back to the original image. */
function toOriginalCoordinates(
  predicted: Annotations,
  { map }: InputTransform,
  { width, height }: SampleSize,
): Annotations {
  if (!isSpatial(predicted)) return predicted;
  return annotationsOfLabel(transformAnnotations(predicted, { width, height, map: inverse(map) }));
}
