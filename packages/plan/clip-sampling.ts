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
import type { Content } from '@thaw/tasks/modalities/modality.ts';
import { modalityOf } from '@thaw/tasks/tasks.ts';
import { pMapIterable } from 'p-map';

export interface SamplingOptions extends Pick<RuleContext, 'trace'> {
  /** Returns the result of typicalVideo(). Absent if there is no dataset. */
  readonly typical?: (() => Promise<TypicalVideo>) | undefined;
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
    seconds: isMeasured ? (await options.typical?.())?.seconds : undefined,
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

/** A value is absent if no sample has it. */
export interface TypicalVideo {
  readonly seconds?: number | undefined;
  /** The pixels of all frames. Time ranges of recordings have none. */
  readonly pixels?: number | undefined;
}

/** Returns the upper quartiles over evenly spaced training samples. */
export async function typicalVideo({ manifest, root, remote }: IndexedDataset): Promise<TypicalVideo> {
  const { train } = manifest.sets;
  if (isFrameFolder(train.paths.at(0))) return {};
  const { clipDecoding } = await import('@thaw/tasks/modalities/clips/clip-decoding.ts');
  const objects = remote && withFaultsAsBadSamples(remote, manifest);
  const ifBad = (thrown: unknown) => (thrown instanceof BadSample ? {} : Promise.reject(thrown));
  const measure = async (index: number): Promise<TypicalVideo> => {
    const { start = 0, end } = timeRangeOf(train, index) ?? {};
    if (end !== undefined) return { seconds: end - start };
    const ofFile = async (video: Content): Promise<TypicalVideo> => {
      const [seconds, rate] = await Promise.all([clipDecoding.videoSeconds(video), clipDecoding.pixelRate(video)]);
      return typeof seconds === 'number' ? { seconds: seconds - start, pixels: rate && rate * seconds } : {};
    };
    const position = { set: 'train', index } as const;
    return objects
      ? withHeaderCopy(objects, remoteSample(manifest, position), ofFile).catch(ifBad)
      : ofFile(fileLocation(sampleFile(manifest, root, position)));
  };
  const count = Math.min(train.ids.length, measuredVideosMax);
  const rows = Array.from({ length: count }, (_, i) => Math.floor((i * train.ids.length) / count));
  const videos: TypicalVideo[] = [];
  for await (const video of pMapIterable(rows, measure, { concurrency: concurrentVideosMax })) videos.push(video);
  const upperQuartile = (field: keyof TypicalVideo): number | undefined => {
    const values = videos.flatMap((video) => video[field] ?? []).sort((a, b) => a - b);
    return values[Math.floor(0.75 * values.length)];
  };
  return { seconds: upperQuartile('seconds'), pixels: upperQuartile('pixels') };
}

/** The typical video of a job on clips. */
export async function measuredVideo({ task }: ResolvedJob, options: SamplingOptions): Promise<TypicalVideo> {
  return (modalityOf(task) === clipModality && (await options.typical?.())) || {};
}

/** Warns if the job's settings see only a small part of its videos. */
export async function samplingWarnings(
  job: ResolvedJob,
  source: ModelSource,
  options: SamplingOptions,
): Promise<string[]> {
  const { model, data } = job;
  const { seconds } = await measuredVideo(job, options);
  if (!seconds) return [];
  const facts = { views: data.testViews?.clips, takesSegments: takesSegments(source) };
  const warning = coverageWarning(model.preprocessing as ClipSettings, { ...facts, seconds });
  return warning ? [warning] : [];
}
