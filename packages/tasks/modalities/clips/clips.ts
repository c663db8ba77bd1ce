// The clip modality. A clip is a video, a folder of its frames, or a time range of either.

import path from 'node:path';
import type { Problem } from '@thaw/common/schema/problem.ts';
import { z } from 'zod';
import { augmentationOf } from '../images/augmentation/augmentation.ts';
import { flipOutcomes } from '../images/augmentation/flips.ts';
import { imageProblems } from '../images/input-problems.ts';
import { rescaledTwice } from '../images/rescales-itself.ts';
import { type DeclaredSettings, likelySettings } from '../images/settings.ts';
import { storedSettingsSchema } from '../images/stored-settings.ts';
import { pixelInput } from '../images/to-input.ts';
import type { Modality, ToInput } from '../modality.ts';
import type { ClipAugmentation } from './augment-clip.ts';
import { frameResizing } from './frame-size.ts';
import { type ChosenClipAugmentation, type ClipInput, clipAugmentations, clipInputSchema } from './input-fields.ts';
import { samplingSentences, totalFrames } from './sampling.ts';
import {
  type ClipSettings,
  clipDefaults,
  clipRules,
  clipSettings,
  clipSettingsText,
  clipSizeOf,
  type StatedSampling,
} from './settings.ts';

export interface ClipTypes {
  readonly input: ClipInput;
  readonly augment: ChosenClipAugmentation;
  readonly settings: ClipSettings;
  readonly stated: DeclaredSettings & StatedSampling;
  readonly augmentation: ClipAugmentation;
}

const videoExtensions = [
  '.mp4 .m4v .mov .avi .mkv .webm .mpg .mpeg .ts .mts .wmv .flv .ogv .3gp',
  // Phones, and older desktop and web formats.
  '.3g2 .qt .f4v .asf .divx .ogm .rm .rmvb',
  // Camcorders, discs, broadcast and surveillance recorders.
  '.m2ts .m2t .mod .tod .dv .vob .mxf .wtv .dav',
  // Raw streams.
  '.h264 .264 .h265 .265 .hevc .m2v .mjpeg .ivf .y4m',
];

const [count, rate] = [z.int().positive(), z.number().positive()];
const clipSettingsSchema = storedSettingsSchema.extend({ frames: count });

export const clipModality = {
  noun: 'clip',
  extensions: new Set(videoExtensions.flatMap((group) => group.split(' '))),
  animationExtensions: new Set(['.gif', '.apng']),
  hasTimeRanges: true,
  opensFiles: true,
  readsFrameFolders: true,
  async secondsOf(file) {
    const seconds = await (await import('./clip-decoding.ts')).clipDecoding.fileSeconds(file);
    return typeof seconds === 'number' ? seconds : null;
  },
  aspectRatioOf: async (bytes) => (await import('./clip-decoding.ts')).clipDecoding.aspectRatio(bytes),
  sourceOf: videoOfClip,
  fields: { input: clipInputSchema, augment: clipAugmentations },
  problems: (spec) => [...imageProblems(spec), ...samplingProblems(spec.input)],
  wantedShape({ frames = clipDefaults.frames, size, height = size, width = size }) {
    return height === undefined || width === undefined ? undefined : [frames, height, width, 3];
  },
  resolve({ input, augment }, model) {
    const settings = clipSettings(input, model);
    const rescaleWarning = rescaledTwice(model.graph, settings);
    return {
      settings,
      augment: augment.map((one) => (one.moment ? { kind: 'moment' } : augmentationOf(one))),
      warnings: rescaleWarning === null ? [] : [rescaleWarning],
    };
  },
  likely: (model) => (clipSizeOf(model.graph)?.frames === undefined ? null : likelySettings(model)),
  stored: z.union([
    clipSettingsSchema.extend({ framesPerSecond: rate }),
    clipSettingsSchema.extend({ framesPerSecond: rate, sampling: z.literal('dense'), segments: count }),
    clipSettingsSchema.extend({ sampling: z.literal('uniform'), segments: count }),
  ]),
  describe: clipSettingsText,
  resizing: (settings) => `${samplingSentences(settings)} ${frameResizing}`,
  inputShape: clipShape,
  rules: clipRules,
  isCropped: ({ resize }) => resize === 'crop',
  toInput: clipInput,
  fewOutcomes: flipOutcomes,
  open: async (samples) => (await import('./open-reader.ts')).openClipReader(samples),
  warnings: async (...args) => (await import('./previews.ts')).clipWarnings(...args),
  thumbnail: async (bytes, timeRange?) => (await import('./previews.ts')).clipThumbnail(bytes, timeRange),
  preview: async (row, settings) => (await import('./previews.ts')).clipPreview(row, settings),
  openFingerprints: async () => (await import('./fingerprint.ts')).clipFingerprints,
} satisfies Modality<ClipTypes>;

const clipSuffixes: readonly RegExp[] = [
  // UCF101 and UCF50 have names like v_Archery_g08_c01.
  /(?<=_g\d+)_c\d+$/i,
  // HMDB51 has names like April_09_brush_hair_u_nm_np1_ba_goo_0.
  /_[fhlu]_[cn]m_np\d+_(ba|fr|le|ri)_(bad|goo|med)_\d+$/,
  // PySceneDetect writes names like holiday-Scene-001.
  /-Scene-\d+$/,
  // video2dataset appends the clip's number to the video's key: 00000012_00003.
  /(?<=^\d{5,})_0\d{4}$/,
];

function clipShape(settings: ClipSettings): number[] {
  return [totalFrames(settings), settings.height, settings.width, 3];
}

function samplingProblems({ sampling, framesPerSecond, segments = 1 }: ClipInput): Problem[] {
  if (sampling === 'center' && segments > 1) {
    const message = `found ${segments}, but center sampling takes one clip; remove this field, or set sampling: dense`;
    return [{ path: ['spec', 'model', 'input', 'segments'], message }];
  }
  if (sampling !== 'uniform' || framesPerSecond === undefined) return [];
  const message = `found ${framesPerSecond}, but uniform sampling has no fixed rate; remove this field, or set sampling: dense`;
  return [{ path: ['spec', 'model', 'input', 'framesPerSecond'], message }];
}

/** Builds the model's input from samples of [frames, height, width, 3] RGB bytes, treating each frame as an image. */
function clipInput(settings: ClipSettings): ToInput {
  return pixelInput(settings, clipShape(settings));
}

/**
 * Derives a clip's source video from its file name, to prevent leakage between splits. Clips of one video are similar,
 * so testing on some after training on others inflates the metrics, as the dataset authors warn. Only the naming
 * schemes of public datasets and video splitters are recognized; any other numeric suffix is ignored. Returns the
 * source video's name, or null if the clip's name matches no known scheme.
 */
export function videoOfClip(file: string): string | null {
  const name = path.posix.basename(file, path.posix.extname(file));
  const ending = clipSuffixes.find((one) => one.test(name));
  return ending === undefined ? kineticsVideoOf(name) : name.replace(ending, '');
}

const clipSecondsMax = 600;

/**
 * Parses a Kinetics name, which contains the start and end second: 0wR5jVB-WPk_000010_000020. The duration check rules
 * out camera names with a date and time.
 */
function kineticsVideoOf(name: string): string | null {
  const [, video = '', start, end] = /^(.+)_(\d{6})_(\d{6})$/.exec(name) ?? [];
  const seconds = Number(end) - Number(start);
  return seconds > 0 && seconds <= clipSecondsMax ? video : null;
}
