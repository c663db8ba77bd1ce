// Image preprocessing settings. They come from the job file or else the model source, and are never guessed.

import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import type { Graph } from '@thaw/graph/graph.ts';
import { inputShapeOf } from '@thaw/graph/grid.ts';
import type { ModelFacts } from '../modality.ts';
import type { ImageInput } from './input-fields.ts';
import { rescalesItself } from './rescales-itself.ts';

/**
 * Image preprocessing: value = (byte[channel] * scale - mean[c]) / std[c], where c follows `channelOrder`. Bytes are
 * 0..255.
 */
export interface ImageSettings {
  readonly height: number;
  readonly width: number;
  readonly resize: 'squash' | 'crop' | 'pad';
  /** The fraction of the shorter side that a center crop keeps (timm's `crop_pct`); absent for 1. */
  readonly cropFraction?: number | undefined;
  readonly channelOrder: 'rgb' | 'bgr';
  readonly scale: number;
  readonly mean: readonly [number, number, number];
  readonly std: readonly [number, number, number];
}

export type PixelNormalization = Pick<ImageSettings, 'channelOrder' | 'scale' | 'mean' | 'std'>;

/** The preprocessing that a model source may declare. The size comes from the model's input shape. */
export type DeclaredSettings = PixelNormalization & Partial<Pick<ImageSettings, 'resize' | 'cropFraction'>>;

const zeros = [0, 0, 0] as const;
const unit = [1, 1, 1] as const;

/** Normalization presets, as in keras.applications.imagenet_utils.preprocess_input. */
export const pixelPresets: Readonly<Record<'caffe' | 'torch' | 'tf' | 'unit', PixelNormalization>> = {
  caffe: { channelOrder: 'bgr', scale: 1, mean: [103.939, 116.779, 123.68], std: unit },
  torch: { channelOrder: 'rgb', scale: 1 / 255, mean: [0.485, 0.456, 0.406], std: [0.229, 0.224, 0.225] },
  tf: { channelOrder: 'rgb', scale: 1 / 127.5, mean: [1, 1, 1], std: unit },
  unit: { channelOrder: 'rgb', scale: 1 / 255, mean: zeros, std: unit },
};

/**
 * Resolves the settings. Throws ModelInvalid if the model does not take images, or JobInvalid if its preprocessing is
 * unknown.
 */
export function imageSettings(input: ImageInput, model: ModelFacts<DeclaredSettings>): ImageSettings {
  const nativeSize = imageSizeOf(model.graph);
  if (nativeSize) return resolvePreprocessing(input, model, nativeSize);
  const found = `the model takes an input of shape [${inputShapeOf(model.graph)}]`;
  throw new ThawError('ModelInvalid', `spec.model.source: ${found}; expected [height, width, 3]`);
}

/**
 * Merges the job's settings with the model's. `nativeSize` is the model's native input size. Throws JobInvalid if neither
 * defines the normalization.
 */
export function resolvePreprocessing(
  input: ImageInput,
  model: ModelFacts<DeclaredSettings>,
  nativeSize: Pick<ImageSettings, 'height' | 'width'>,
): ImageSettings {
  const { stated } = model;
  const values = normalizationOf(input) ?? stated;
  if (!values) throw missingNormalizationError(model);
  const { channelOrder, scale, mean, std } = values;
  // An explicit `resize` also overrides the model's crop fraction.
  const cropFraction = input.resize === undefined ? stated?.cropFraction : undefined;
  return {
    height: input.height ?? input.size ?? nativeSize.height,
    width: input.width ?? input.size ?? nativeSize.width,
    resize: input.resize ?? stated?.resize ?? 'squash',
    ...(cropFraction !== undefined && { cropFraction }),
    channelOrder,
    scale,
    mean,
    std,
  };
}

/** Formats the settings for display. */
export function settingsText(settings: ImageSettings | DeclaredSettings): string {
  const { resize, cropFraction, channelOrder, scale, mean, std } = settings;
  const size = 'height' in settings ? [`${settings.height} x ${settings.width} pixels`] : [];
  const cropText = cropFraction === undefined ? '' : ` to the center ${short(100 * cropFraction)} %`;
  const fit = resize === undefined ? [] : [`${resize}${cropText}`];
  const values = `scale ${short(scale)}, mean [${mean.map(short).join(', ')}], std [${std.map(short).join(', ')}]`;
  return [...size, ...fit, channelOrder, values].join(', ');
}

/** Formats a number with six significant digits. */
function short(value: number): string {
  return String(Number(value.toPrecision(6)));
}

/** Returns the model's native image size, or null if it does not take images. */
export function imageSizeOf(graph: Graph): Pick<ImageSettings, 'height' | 'width'> | null {
  const shape = inputShapeOf(graph);
  const [height, width, channels] = shape;
  return shape.length === 3 && height && width && channels === 3 ? { height, width } : null;
}

function normalizationOf(input: ImageInput): PixelNormalization | null {
  if (input.preset) return pixelPresets[input.preset];
  if (!(input.range ?? input.mean ?? input.std ?? input.channels)) return null;
  const [low = 0, high = 255] = input.range ?? [];
  return {
    channelOrder: input.channels ?? 'rgb',
    scale: (high - low) / 255,
    mean: triple(input.mean ?? zeros, -low),
    std: triple(input.std ?? unit, 0),
  };
}

function triple(values: readonly number[], shift: number): readonly [number, number, number] {
  const [first = 0, second = 0, third = 0] = values;
  return [first + shift, second + shift, third + shift];
}

const likelyPresets: readonly (readonly [RegExp, string])[] = [
  [/vgg|resnet/i, 'caffe'],
  [/inception|xception|mobilenet/i, 'tf'],
  [/torch|timm/i, 'torch'],
];

function missingNormalizationError(model: ModelFacts): ThawError {
  return new ThawError(
    'JobInvalid',
    'spec.model.input: found no preset, range, mean or std, and the model file does not include them; ' +
      `expected the model's pixel normalization (preset: caffe, torch, tf or unit). ${likelySettings(model)}`,
  );
}

/** Suggests settings, based on the model's layers, then its name, then its file name. */
export function likelySettings({ source, name, graph }: ModelFacts): string {
  if (rescalesItself(graph)) {
    return 'The model rescales pixels itself, so the setting is most likely {range: [0, 255]}.';
  }
  for (const candidateName of [name ?? '', source]) {
    const preset = likelyPresets.find(([pattern]) => pattern.test(candidateName))?.[1];
    if (preset) return `For "${candidateName}" it is most likely {preset: ${preset}}.`;
  }
  return "Look it up in the model's documentation.";
}

export type ImageGeometry = Pick<ImageSettings, 'height' | 'width' | 'resize' | 'cropFraction'>;
