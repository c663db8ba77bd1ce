// Chooses the temporal sampling that a job file leaves open, and finds settings that see little of a video (ADR 36). Pure.

import { clipInputSchema } from './input-fields.ts';
import { type ClipSampling, samplingText } from './sampling.ts';
import { clipDefaults, type StatedSampling } from './settings.ts';

/** Up to this duration in seconds, one uniform clip covers a video. Video models are pretrained on clips of up to 10 s. */
const shortSecondsMax = 12;
/** Dense segments cover this fraction of a video, as far as their number allows. */
const denseCoverageMin = 0.5;
/** Bounds the cost per video. Four segments see any event that lasts a quarter of the video. */
const defaultSegmentsMax = 4;

export interface SamplingFacts {
  /** The settings of the model source. A trained model has `frames` among them. */
  readonly stated?: StatedSampling | undefined;
  /** The model's own number of frames. */
  readonly frames?: number | undefined;
  /** The duration of the longer training videos; absent if it is unknown, or must not affect the choice. */
  readonly seconds?: number | undefined;
  /** Whether the samples are folders of frames, which have no frame rate. */
  readonly areFrames?: boolean | undefined;
}

/** Whether the durations affect the fields that defaultSampling() fills in. */
export function needsDurations(input: StatedSampling, { stated }: SamplingFacts): boolean {
  return input.segments === undefined && stated?.frames === undefined;
}

/** Returns `sampling` and `segments` for a job. It returns neither for center sampling, or for a trained model. */
export function defaultSampling(input: StatedSampling, facts: SamplingFacts): StatedSampling {
  const { stated = {}, seconds = 0 } = facts;
  if (stated.frames !== undefined || input.sampling === 'center') return {};
  const isSegmented = input.segments === undefined ? seconds > shortSecondsMax : input.segments > 1;
  const usual = facts.areFrames ? 'uniform' : (stated.sampling ?? (isSegmented ? 'dense' : 'uniform'));
  const sampling = input.sampling ?? (input.framesPerSecond === undefined ? usual : 'dense');
  const frames = input.frames ?? facts.frames ?? clipDefaults.frames;
  const clipSeconds = frames / (input.framesPerSecond ?? stated.framesPerSecond ?? clipDefaults.framesPerSecond);
  const wanted = Math.ceil(seconds / (sampling === 'uniform' ? shortSecondsMax : clipSeconds / denseCoverageMin));
  return { sampling, segments: input.segments ?? Math.min(defaultSegmentsMax, Math.max(1, wanted)) };
}

/** A gap between sampled frames is reported from this fraction of the video on, within these limits in seconds. */
const [gapShareMax, gapSecondsMin, gapSecondsMax] = [0.25, 1, 30];

export interface CoverageFacts {
  /** The duration of a typical video. */
  readonly seconds: number;
  /** The number of temporal views of a test video. */
  readonly views?: number | undefined;
  /** False if the model may need a fixed number of frames. */
  readonly takesSegments?: boolean;
}

/** Warns if a long part of a typical video is never seen, and names the fewest segments that close the gap. */
export function coverageWarning(clip: ClipSampling, facts: CoverageFacts): string | null {
  const { frames, framesPerSecond, segments: current = 1 } = clip;
  const { seconds, views = 1, takesSegments = true } = facts;
  const gapWith = (segments: number): number => {
    const parts = views * segments * (framesPerSecond === undefined ? frames : 1);
    const unseen = seconds / parts - (framesPerSecond === undefined ? 0 : frames / framesPerSecond);
    return parts > 1 ? unseen : unseen / 2;
  };
  const isCovered = (segments: number): boolean =>
    gapWith(segments) <= Math.max(gapSecondsMin, Math.min(gapSecondsMax, gapShareMax * seconds));
  if (isCovered(current)) return null;
  const segmentsMax = takesSegments ? (clipInputSchema.shape.segments.unwrap().maxValue ?? 0) : 0;
  const enough = Array.from({ length: segmentsMax }, (_, i) => i + 1).find((one) => one > current && isCovered(one));
  // More segments can change the default from uniform to dense sampling, and center sampling has no segments.
  const sampling = clip.sampling === 'dense' ? '' : ` and model.input.sampling: ${clip.sampling ?? 'dense'}`;
  const remedy = enough
    ? `set model.input.segments: ${enough}${sampling}`
    : 'label shorter time ranges with the columns start and end';
  const found = `the model sees ${samplingText(clip)} in videos of about ${Math.round(seconds)} s`;
  return `${found}, so it can miss events of up to ${Math.round(gapWith(current))} s; ${remedy}`;
}
