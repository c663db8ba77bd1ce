// Reads an image model's config.json: its architecture and, for timm, its preprocessing. Only architectures verified
// against the original implementation are supported. Others are rejected by name before their weights are downloaded.

import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { nearest } from '@thaw/common/text/nearest.ts';
import { z } from 'zod';
import { timmArchitectures, torchFamilies, transformersClasses } from '../families.ts';
import { channels, cropFraction, deviations, type ImageProcessor, pixelCount } from '../hub/image-processor.ts';
import { parseConfig } from '../sources/model-file.ts';
import { common } from '../transformers/config-fields.ts';
import { transformerTitles } from '../transformers/read-config.ts';
import type { TorchArchitecture } from './torch-architecture.ts';

export interface TorchConfig {
  readonly build: TorchArchitecture;
  /** The timm architecture name or the transformers `model_type`. */
  readonly kind: string;
  /** Number of outputs of the pretrained classifier, if the file has one. */
  readonly classes: number;
  /** timm's image preprocessing. transformers stores it in a separate file. */
  readonly processor?: ImageProcessor;
  /** Tensor name prefix that transformers files without a head may omit. */
  readonly prefix?: string;
}

/** timm's `crop_mode` for each resize mode. */
export const cropModes = { crop: 'center', squash: 'squash', pad: 'border' } as const;

const timmSchema = z.object({
  num_classes: z.int().min(0).max(1_000_000),
  model_args: z.record(z.string(), z.unknown()).nullish(),
  pretrained_cfg: z.object({
    input_size: z
      .tuple([z.literal(3), pixelCount, pixelCount])
      .refine(([, height, width]) => height === width, 'expected a square'),
    crop_pct: cropFraction.default(0.875),
    crop_mode: z.enum(cropModes).default('center'),
    mean: channels,
    std: deviations,
  }),
});

const labelsSchema = z.object({ id2label: common.id2label });

/** Finds the architecture that a config describes; `what` names the model in errors. Throws NotSupported. */
export function readTorchConfig(config: unknown, what: string): TorchConfig {
  const { architecture, architectures, model_type: type } = (config ?? {}) as Readonly<Record<string, unknown>>;
  const timmArchitecture = typeof architecture === 'string' && timmArchitectures.get(architecture);
  if (timmArchitecture)
    return { build: timmArchitecture, kind: architecture, ...timmSettings(architecture, config, what) };
  const known = transformersClasses.find((one) => one.type === type);
  if (known) {
    const classes = Object.keys(parseConfig(labelsSchema, config, what).id2label).length;
    return { build: parseConfig(known.config, config, what), kind: known.type, classes, prefix: known.prefix };
  }
  const named = [architecture, Array.isArray(architectures) ? architectures[0] : undefined, type];
  const found = named.find((name) => typeof name === 'string') ?? 'an unnamed architecture';
  const expected = typeof architecture === 'string' ? timmSuggestions(architecture) : transformersSuggestions();
  throw new ThawError('NotSupported', `${what}: found ${found}; expected ${expected}. ${onnxHint}`);
}

const onnxHint = 'To use another image model, export it to ONNX and specify file:NET.onnx';

function timmSuggestions(architecture: string): string {
  const near = nearest(architecture, [...timmArchitectures.keys()], 3);
  const families = `one of timm's ${torchFamilies.map(({ title }) => title).join(', ')}`;
  return near.length > 0 ? `${families}, such as ${near.join(', ')}` : families;
}

function transformersSuggestions(): string {
  const titles = torchFamilies.flatMap(({ title, transformers }) => (transformers ? [title] : []));
  return `one of transformers' ${titles.join(', ')}, DETR, ${transformerTitles}`;
}

function timmSettings(kind: string, config: unknown, what: string): Pick<TorchConfig, 'classes' | 'processor'> {
  const { num_classes: classes, model_args: given, pretrained_cfg: pretrained } = parseConfig(timmSchema, config, what);
  // The preprocessing config repeats the image size.
  const changed = Object.keys(given ?? {}).filter((name) => name !== 'img_size');
  if (changed.length > 0) {
    const found = `${kind} with custom model_args (${changed.join(', ')})`;
    throw new ThawError('NotSupported', `${what}: found ${found}; expected timm's defaults. ${onnxHint}`);
  }
  const { mean, std, crop_pct: cropPct, crop_mode: mode, input_size: shape } = pretrained;
  const uncroppedMode = mode === 'border' ? 'pad' : 'squash';
  // Squashing followed by cropping would be another mode, but images wide enough for that to matter are rare.
  const isCropped = mode === 'center' || (mode === 'squash' && cropPct < 1);
  const fit = isCropped ? ({ resize: 'crop', cropFraction: cropPct } as const) : ({ resize: uncroppedMode } as const);
  const preprocessing = { channelOrder: 'rgb', scale: 1 / 255, mean, std, ...fit } as const;
  return { classes, processor: { size: shape[1], preprocessing } };
}
