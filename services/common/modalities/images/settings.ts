// Settings by which pixels become numbers: from the job file, else from the model's source; never guessed.

import { ThawError } from '../../errors/thaw-error.ts';
import type { Graph } from '../../model/graph.ts';
import { inputShapeOf } from '../../model/grid.ts';
import type { ModelFacts } from '../modality.ts';
import type { PictureInput } from './input-fields.ts';
import { rescalesItself } from './rescales-itself.ts';

/**
 * How a picture is prepared: value = (byte[channel] * scale - mean[c]) / std[c], with c counted in `channelOrder`.
 * Bytes are 0..255.
 */
export interface PictureSettings {
  readonly height: number;
  readonly width: number;
  readonly resize: 'squash' | 'crop' | 'pad';
  /** The part of the picture's shorter side that a crop keeps; absent where it keeps all. */
  readonly cropFraction?: number | undefined;
  readonly channelOrder: 'rgb' | 'bgr';
  readonly scale: number;
  readonly mean: readonly [number, number, number];
  readonly std: readonly [number, number, number];
}

export type PixelValues = Pick<PictureSettings, 'channelOrder' | 'scale' | 'mean' | 'std'>;

/** What a model's source may say of its pixels; the size follows from its input. */
export type StatedSettings = PixelValues & Partial<Pick<PictureSettings, 'resize' | 'cropFraction'>>;

const none = [0, 0, 0] as const;
const unit = [1, 1, 1] as const;

/** Known ways to prepare pixels, as in keras.applications.imagenet_utils.preprocess_input. */
export const pixelPresets: Readonly<Record<'caffe' | 'torch' | 'tf' | 'unit', PixelValues>> = {
  caffe: { channelOrder: 'bgr', scale: 1, mean: [103.939, 116.779, 123.68], std: unit },
  torch: { channelOrder: 'rgb', scale: 1 / 255, mean: [0.485, 0.456, 0.406], std: [0.229, 0.224, 0.225] },
  tf: { channelOrder: 'rgb', scale: 1 / 127.5, mean: [1, 1, 1], std: unit },
  unit: { channelOrder: 'rgb', scale: 1 / 255, mean: none, std: unit },
};

/**
 * Settles the settings. Throws ModelInvalid where the model takes no pictures, or JobInvalid where nobody says how it
 * wants them.
 */
export function pictureSettings(input: PictureInput, model: ModelFacts<StatedSettings>): PictureSettings {
  const made = pictureSizeOf(model.graph);
  if (made) return preparation(input, model, made);
  const found = `the model takes an input of shape [${inputShapeOf(model.graph)}]`;
  throw new ThawError('ModelInvalid', `spec.model.source: ${found}; expected [height, width, 3]`);
}

/**
 * Completes the job's settings. `made`: the size that the model was made for. Throws JobInvalid where nobody says how
 * the model wants its pictures.
 */
export function preparation(
  input: PictureInput,
  model: ModelFacts<StatedSettings>,
  made: Pick<PictureSettings, 'height' | 'width'>,
): PictureSettings {
  const { stated } = model;
  const values = valuesOf(input) ?? stated;
  if (!values) throw missing(model);
  const { channelOrder, scale, mean, std } = values;
  // A job that names a way to fit pictures means the whole of it.
  const cropFraction = input.resize === undefined ? stated?.cropFraction : undefined;
  return {
    height: input.height ?? input.size ?? made.height,
    width: input.width ?? input.size ?? made.width,
    resize: input.resize ?? stated?.resize ?? 'squash',
    ...(cropFraction !== undefined && { cropFraction }),
    channelOrder,
    scale,
    mean,
    std,
  };
}

/** The settings in words. */
export function settingsText(settings: PictureSettings | StatedSettings): string {
  const { resize, cropFraction, channelOrder, scale, mean, std } = settings;
  const size = 'height' in settings ? [`${settings.height} x ${settings.width} pixels`] : [];
  const kept = cropFraction === undefined ? '' : ` to the middle ${short(100 * cropFraction)} %`;
  const fit = resize === undefined ? [] : [`${resize}${kept}`];
  const values = `each byte times ${short(scale)}, minus ${mean.map(short).join(', ')}, divided by ${std.map(short).join(', ')}`;
  return [...size, ...fit, channelOrder, values].join(', ');
}

/** A number with enough digits to recognise a factor. */
function short(value: number): string {
  return String(Number(value.toPrecision(6)));
}

/** The size of pictures that the model was made for; null where it takes no pictures. */
export function pictureSizeOf(graph: Graph): Pick<PictureSettings, 'height' | 'width'> | null {
  const shape = inputShapeOf(graph);
  const [height, width, channels] = shape;
  return shape.length === 3 && height && width && channels === 3 ? { height, width } : null;
}

function valuesOf(input: PictureInput): PixelValues | null {
  if (input.preset) return pixelPresets[input.preset];
  if (!(input.range ?? input.mean ?? input.std ?? input.channels)) return null;
  const [low = 0, high = 255] = input.range ?? [];
  return {
    channelOrder: input.channels ?? 'rgb',
    scale: (high - low) / 255,
    mean: triple(input.mean ?? none, -low),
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

function missing(model: ModelFacts): ThawError {
  return new ThawError(
    'JobInvalid',
    'spec.model.input: found no preset, range, mean or std, and the model file does not carry them; ' +
      `expected how its pixels were prepared (preset: caffe, torch, tf or unit). ${likelySettings(model)}`,
  );
}

/**
 * The likely settings in a sentence. The network's own layers say more than its names, and its own name more than its
 * file's.
 */
export function likelySettings({ source, name, graph }: ModelFacts): string {
  if (rescalesItself(graph)) {
    return 'The network rescales its pixels itself, so it is most likely {range: [0, 255]}.';
  }
  for (const called of [name ?? '', source]) {
    const preset = likelyPresets.find(([pattern]) => pattern.test(called))?.[1];
    if (preset) return `For "${called}" it is most likely {preset: ${preset}}.`;
  }
  return 'Look it up where the model comes from.';
}
