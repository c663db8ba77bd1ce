// Warns once if a video is so much longer than the training clips that the model's sampling misses most of it.

import { statSync } from 'node:fs';
import type { FileSeconds } from '@thaw/common/data/duration-cache.ts';
import { isFrameFolder } from '@thaw/common/data/frames/frame-folder.ts';
import { spread } from '@thaw/datasets/formats/shared/typical.ts';
import { isMountedPath } from '@thaw/datasets/storage/mounts.ts';
import { clipModality } from '@thaw/tasks/modalities/clips/clips.ts';
import { rejectAssumedRate } from '@thaw/tasks/modalities/clips/frame-rate.ts';
import { type ClipSampling, samplingText, totalFrames } from '@thaw/tasks/modalities/clips/sampling.ts';
import { modalityOf } from '@thaw/tasks/tasks.ts';
import { plainText } from '@thaw/terminal/display-width.ts';
import { writeText } from '@thaw/terminal/write-text.ts';
import type { InferenceContext } from '../inference-context.ts';
import type { TrainedModel } from '../model/open-trained-model.ts';
import { durationRatioMax } from '../process/recordings.ts';
import { downloadKey } from './input-downloads.ts';
import { fileOrRange, type NamedFile } from './named-file.ts';

export type ClipModel = Pick<TrainedModel, 'task' | 'preprocessing' | 'clipSeconds' | 'testViews'>;

/** The duration per segment that is assumed if a model does not record it: that of Kinetics clips. */
const assumedSeconds = 10;
/** The time that one frame of a uniform sample represents. */
const frameSeconds = 0.25;
/** Reading a duration can take an ffmpeg run, so only this many of the largest files are read, and as many others. */
const measuredFiles = 32;

/**
 * Checks time ranges and local files now, and objects when they are downloaded. Throws DataInvalid for a folder of
 * frames, which has no duration, if the model needs one.
 */
export async function watchVideoLengths(
  { world, buckets, downloads }: InferenceContext,
  samples: readonly NamedFile[],
  model: ClipModel,
  dividesVideos = false,
): Promise<void> {
  for (const { name, file, timeRange } of samples)
    if (isFrameFolder(file))
      rejectAssumedRate({ location: name, preprocessing: model.preprocessing, hasTimeRanges: timeRange !== undefined });
  if (modalityOf(model.task) !== clipModality || dividesVideos) return;
  const { clipDecoding } = await import('@thaw/tasks/modalities/clips/clip-decoding.ts');
  let hasWarned = false;
  const check = ({ name, timeRange }: NamedFile, end: FileSeconds | undefined): void => {
    const warning = !hasWarned && typeof end === 'number' && longVideoWarning(end - (timeRange?.start ?? 0), model);
    if (!warning) return;
    hasWarned = true;
    writeText(world.stderr, `warning: ${plainText(name)} ${warning}\n`);
  };
  for (const sample of samples) check(sample, sample.timeRange?.end);
  const unknown = samples.filter(({ file, timeRange }) => timeRange?.end === undefined && !isFrameFolder(file));
  const sizes = Float64Array.from(
    unknown,
    (one) => (one.piece ?? buckets.objectOf(one))?.bytes ?? sizeOnDisk(one.file),
  );
  const bySize = Uint32Array.from(unknown.keys()).sort((a, b) => (sizes[b] as number) - (sizes[a] as number));
  const largest = Array.from(bySize.subarray(0, measuredFiles), (index) => unknown[index] as NamedFile);
  const measured = new Map([...largest, ...spread(unknown, measuredFiles)].map((one) => [downloadKey(one), one]));
  downloads.onDownloaded = async (key, file) => {
    const sample = measured.get(key);
    if (sample && !hasWarned) check(sample, await clipDecoding.videoSeconds(file));
  };
  const local = [...measured.values()].filter(({ file }) => !isMountedPath(file));
  const durations = await Promise.all(local.map((one) => clipDecoding.videoSeconds(fileOrRange(one))));
  for (const [index, sample] of local.entries()) check(sample, durations[index]);
}

/** Returns the text that follows the video's name; null if the model sees enough of it. */
export function longVideoWarning(
  seconds: number,
  { preprocessing, clipSeconds, testViews }: Omit<ClipModel, 'task'>,
): string | null {
  const clip = preprocessing as ClipSampling;
  const usual = clipSeconds ?? assumedSeconds * (clip.segments ?? 1);
  const seen =
    (testViews?.clips ?? 1) * totalFrames(clip) * (clip.framesPerSecond ? 1 / clip.framesPerSecond : frameSeconds);
  if (seconds <= durationRatioMax * usual || seen >= seconds / 2) return null;
  const length = `about ${Number(usual.toPrecision(2))} s`;
  const trained = clipSeconds === undefined ? '' : `, much longer than the training clips of ${length}`;
  const remedy = `pass a table with the columns path, start and end that divides such videos into time ranges of ${length}`;
  return `lasts ${Math.round(seconds)} s${trained}; the model sees ${samplingText(clip)} and misses most of it; ${remedy}`;
}

/** Decoding reports a file that cannot be read. */
function sizeOnDisk(file: string): number {
  try {
    return statSync(file).size;
  } catch {
    return 0;
  }
}
