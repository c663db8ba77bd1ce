// Completes a video job's temporal sampling from the durations of a few training videos.

import { isFrameFolder } from '@thaw/common/data/frames/frame-folder.ts';
import { timeRangeOf } from '@thaw/common/data/manifest.ts';
import { fileLocation, sampleFile } from '@thaw/common/data/sample-file.ts';
import { BadSample } from '@thaw/common/errors/bad-sample.ts';
import type { IndexedDataset } from '@thaw/datasets/index-dataset.ts';
import { withHeaderCopy } from '@thaw/datasets/remote/local-copy.ts';
import { withFaultsAsBadSamples } from '@thaw/datasets/remote/object-faults.ts';
import { remoteSample } from '@thaw/datasets/remote/remote-files.ts';
import type { ResolvedJob } from '@thaw/job/resolved-job.ts';
import { hasClips, samplingRules } from '@thaw/job/rules/input-rules.ts';
import type { RuleContext } from '@thaw/job/rules/rule.ts';
import { applyRules } from '@thaw/job/rules/rule.ts';
import type { JobSpec } from '@thaw/job/schema/job.ts';
import type { ModelSource } from '@thaw/models/sources/model-source.ts';
import { clipModality } from '@thaw/tasks/modalities/clips/clips.ts';
import { coverageWarning, defaultSampling, needsDurations } from '@thaw/tasks/modalities/clips/default-sampling.ts';
import { rejectAssumedRate } from '@thaw/tasks/modalities/clips/frame-rate.ts';
import { type ClipSettings, clipSizeOf, type StatedSampling } from '@thaw/tasks/modalities/clips/settings.ts';
import { modalityOf } from '@thaw/tasks/tasks.ts';
import { pMapIterable } from 'p-map';

export interface SamplingOptions extends Pick<RuleContext, 'trace'> {
  /** Returns the result of typicalSeconds(). Absent if there is no dataset. */
  readonly seconds?: (() => Promise<number | undefined>) | undefined;
  /** Returns the result of hasFrameFolders(). Absent if there is no dataset. */
  readonly areFrames?: (() => Promise<boolean>) | undefined;
}

/** Fills in `sampling` and `segments` for a task on clips. */
export async function withSampling(
  spec: JobSpec,
  source: ModelSource,
  options: SamplingOptions = {},
): Promise<JobSpec> {
  if (!hasClips(spec)) return spec;
  const input: StatedSampling = spec.model.input ?? {};
  const facts = { stated: source.preprocessing, frames: clipSizeOf(source.graph)?.frames };
  // The runs of a recurring job are compared with each other, so its sampling must not change as the dataset grows.
  const isMeasured = needsDurations(input, facts) && spec.repeat === undefined && takesSegments(source);
  const fitted: StatedSampling = defaultSampling(input, {
    ...facts,
    areFrames: await options.areFrames?.(),
    seconds: isMeasured ? await options.seconds?.() : undefined,
  });
  return applyRules(samplingRules, spec, { spec, fitted, trace: options.trace });
}

/** Image models, video transformers and trained models do. Any other 3D model may need a fixed number of frames. */
function takesSegments({ graph, isInflated, transformersConfig, preprocessing = {} }: ModelSource): boolean {
  const isImageModel = isInflated || clipSizeOf(graph)?.frames === undefined;
  return isImageModel || transformersConfig !== undefined || 'frames' in preprocessing;
}

/** A split has either videos or folders of frames. */
export function hasFrameFolders({ manifest }: IndexedDataset): boolean {
  return Object.values(manifest.sets).some(({ paths }) => [...paths].some(isFrameFolder));
}

/** Throws DataInvalid if the job would have to assume the frame rate of its samples. */
export function requireFrameRates({ model }: ResolvedJob, data: IndexedDataset): void {
  if (!hasFrameFolders(data)) return;
  const hasTimeRanges = data.manifest.sets.train.timeRanges !== undefined;
  rejectAssumedRate({ location: 'spec.data.source', preprocessing: model.preprocessing, hasTimeRanges });
}

const measuredVideosMax = 16;
const concurrentVideosMax = 4;

/** Returns the upper quartile of the durations of evenly spaced training samples, or undefined if none has one. */
export async function typicalSeconds({ manifest, root, remote }: IndexedDataset): Promise<number | undefined> {
  const { train } = manifest.sets;
  if (isFrameFolder(train.paths.at(0))) return undefined;
  const { clipDecoding } = await import('@thaw/tasks/modalities/clips/clip-decoding.ts');
  const objects = remote && withFaultsAsBadSamples(remote, manifest);
  const ifBad = (thrown: unknown) => (thrown instanceof BadSample ? undefined : Promise.reject(thrown));
  const secondsOf = async (index: number): Promise<number | undefined> => {
    const { start = 0, end } = timeRangeOf(train, index) ?? {};
    if (end !== undefined) return end - start;
    const position = { set: 'train', index } as const;
    const seconds = await (objects
      ? withHeaderCopy(objects, remoteSample(manifest, position), (file) => clipDecoding.videoSeconds(file)).catch(
          ifBad,
        )
      : clipDecoding.videoSeconds(fileLocation(sampleFile(manifest, root, position))));
    return typeof seconds === 'number' ? seconds - start : undefined;
  };
  const count = Math.min(train.ids.length, measuredVideosMax);
  const rows = Array.from({ length: count }, (_, i) => Math.floor((i * train.ids.length) / count));
  const durations: number[] = [];
  for await (const seconds of pMapIterable(rows, secondsOf, { concurrency: concurrentVideosMax }))
    if (seconds !== undefined) durations.push(seconds);
  return durations.sort((a, b) => a - b)[Math.floor(0.75 * durations.length)];
}

/** The typical duration of a job's clips. */
export async function measuredSeconds({ task }: ResolvedJob, options: SamplingOptions): Promise<number | undefined> {
  return modalityOf(task) === clipModality ? options.seconds?.() : undefined;
}

/** Warns if the job's settings see only a small part of its videos. */
export async function samplingWarnings(
  job: ResolvedJob,
  source: ModelSource,
  options: SamplingOptions,
): Promise<string[]> {
  const { model, data } = job;
  const seconds = await measuredSeconds(job, options);
  if (!seconds) return [];
  const facts = { views: data.testViews?.clips, takesSegments: takesSegments(source) };
  const warning = coverageWarning(model.preprocessing as ClipSettings, { ...facts, seconds });
  return warning ? [warning] : [];
}
