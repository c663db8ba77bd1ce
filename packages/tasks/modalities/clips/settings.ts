// Preprocessing settings for clips: the temporal sampling, and the image settings applied to each frame.

import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import type { Graph } from '@thaw/graph/graph.ts';
import { inputShapeOf } from '@thaw/graph/grid.ts';
import { type DeclaredSettings, type ImageSettings, resolvePreprocessing, settingsText } from '../images/settings.ts';
import type { ModelFacts } from '../modality.ts';
import type { ClipInput } from './input-fields.ts';
import { type ClipSampling, samplingText } from './sampling.ts';

/**
 * Version of the clip decoding rules. It is part of cache keys, so changing the string invalidates cached clips.
 * Versions differ only for unusual or damaged files, but a cache key cannot tell those from other videos.
 */
export const clipRules = 'clips 4';

export type ClipSettings = ImageSettings & ClipSampling;

/** The sampling fields that a job file or a model source sets. */
export type StatedSampling = Pick<ClipInput, 'frames' | 'framesPerSecond' | 'sampling' | 'segments'>;

/**
 * Defaults if neither the job nor the model sets a value. They are common in action recognition: every second frame at
 * 25 fps.
 */
export const clipDefaults = { frames: 16, framesPerSecond: 12.5 } as const;

/**
 * Resolves the settings. Throws ModelInvalid if the model takes neither clips nor images, or JobInvalid if its
 * preprocessing is unknown.
 */
export function clipSettings(
  { frames, framesPerSecond, sampling, segments, ...input }: ClipInput,
  model: ModelFacts<DeclaredSettings & StatedSampling>,
): ClipSettings {
  const nativeSize = clipSizeOf(model.graph);
  if (!nativeSize) {
    const expected = 'expected [frames, height, width, 3], or [height, width, 3] for an image model';
    const found = `the model takes an input of shape [${inputShapeOf(model.graph)}]`;
    throw new ThawError('ModelInvalid', `spec.model.source: ${found}; ${expected}`);
  }
  const stated: StatedSampling = model.stated ?? {};
  const nativeFrames = nativeSize.frames && nativeSize.frames / (stated.segments ?? 1);
  // A trained model keeps its sampling.
  const trained: StatedSampling = stated.frames === undefined ? {} : stated;
  const inherited = framesPerSecond !== undefined && trained.sampling ? 'dense' : trained.sampling;
  return {
    ...resolvePreprocessing(input, model, nativeSize),
    ...samplingOf({
      frames: frames ?? nativeFrames ?? stated.frames,
      framesPerSecond: framesPerSecond ?? stated.framesPerSecond,
      sampling: sampling ?? inherited,
      segments: segments ?? trained.segments,
    }),
  };
}

/** Completes the sampling fields. Without `sampling` and `segments`, the result is center sampling. */
export function samplingOf(input: StatedSampling): ClipSampling {
  const { frames = clipDefaults.frames, framesPerSecond = clipDefaults.framesPerSecond, sampling, segments } = input;
  if (sampling === 'uniform') return { frames, sampling, segments: segments ?? 1 };
  if (sampling === 'center' || (sampling === undefined && segments === undefined)) return { frames, framesPerSecond };
  return { frames, framesPerSecond, sampling: 'dense', segments: segments ?? 1 };
}

/** Formats the settings for display. */
export function clipSettingsText(settings: ClipSettings | DeclaredSettings): string {
  if (!('frames' in settings)) return settingsText(settings);
  return `${samplingText(settings)}, ${settingsText(settings)}`;
}

/**
 * Returns the model's native input size, without `frames` for an image model. Returns null if the model takes neither
 * clips nor images.
 */
export function clipSizeOf(
  graph: Graph,
): (Pick<ClipSettings, 'height' | 'width'> & { readonly frames?: number }) | null {
  const shape = inputShapeOf(graph);
  const [channels, width, height, frames] = shape.toReversed();
  if (!height || !width || channels !== 3 || shape.length > 4) return null;
  return { height, width, ...(frames !== undefined && { frames }) };
}
