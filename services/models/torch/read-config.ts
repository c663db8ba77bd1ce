// Reads the config.json of a network for pictures: which network it is, and for timm also how it wants its pictures.
// Only networks that were compared with their origin are known; others are refused by the name of their architecture,
// before their weights are fetched.

import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { nearest } from '@thaw/common/text/nearest.ts';
import { z } from 'zod';
import { channels, cropFraction, deviations, type PictureProcessor, pixelCount } from '../hub/picture-processor.ts';
import { transformerFamilies } from '../transformers/families.ts';
import { timmNetworks, torchFamilies, transformersClasses } from './families.ts';
import type { TorchNetwork } from './torch-network.ts';

export interface TorchConfig {
  readonly build: TorchNetwork;
  /** timm's name of the architecture, or transformers' of the type. */
  readonly kind: string;
  /** How many outputs the network's own classifier has, if its file has one. */
  readonly classes: number;
  /** How timm prepares pictures; transformers says it in a file of its own. */
  readonly processor?: PictureProcessor;
  /** Prefix of tensors that files of transformers without a head may leave out. */
  readonly prefix?: string;
}

/** What timm calls the ways to bring a picture to the network's size. */
export const cropModes = { crop: 'center', squash: 'squash', pad: 'border' } as const;

const timmSchema = z.object({
  num_classes: z.int().min(0).max(1_000_000),
  model_args: z.record(z.string(), z.unknown()).nullish(),
  pretrained_cfg: z.object({
    input_size: z
      .tuple([z.literal(3), pixelCount, pixelCount])
      .refine(([, height, width]) => height === width, 'expected a square'),
    interpolation: z.string().default('bicubic'),
    crop_pct: cropFraction.default(0.875),
    crop_mode: z.enum(cropModes).default('center'),
    mean: channels,
    std: deviations,
  }),
});

const labelsSchema = z.object({
  // transformers leaves it out for two classes without names of their own.
  id2label: z.record(z.string(), z.string()).default({ 0: 'LABEL_0', 1: 'LABEL_1' }),
});

/** Finds the network that a config describes; `what` names the model in errors. Throws NotSupported. */
export function readTorchConfig(config: unknown, what: string): TorchConfig {
  const { architecture, architectures, model_type: type } = (config ?? {}) as Readonly<Record<string, unknown>>;
  const ofTimm = typeof architecture === 'string' && timmNetworks.get(architecture);
  if (ofTimm) return { build: ofTimm, kind: architecture, ...timmSettings(architecture, config, what) };
  const known = transformersClasses.find((one) => one.type === type);
  if (known) {
    const classes = Object.keys(read(labelsSchema, config, what).id2label).length;
    return { build: read(known.config, config, what), kind: known.type, classes, prefix: known.prefix };
  }
  const named = [architecture, Array.isArray(architectures) ? architectures[0] : undefined, type];
  const found = named.find((name) => typeof name === 'string') ?? 'a network without a name';
  const expected = typeof architecture === 'string' ? ofTimmInWords(architecture) : ofTransformersInWords();
  throw new ThawError('NotSupported', `${what}: found ${found}; expected ${expected}. ${fromOnnx}`);
}

const fromOnnx = 'Another network for pictures is read from ONNX: export it, and name file:NET.onnx';

function ofTimmInWords(architecture: string): string {
  const near = nearest(architecture, [...timmNetworks.keys()], 3);
  const families = `one of timm's ${torchFamilies.map(({ title }) => title).join(', ')}`;
  return near.length > 0 ? `${families}, such as ${near.join(', ')}` : families;
}

function ofTransformersInWords(): string {
  const titles = torchFamilies.flatMap(({ title, transformers }) => (transformers ? [title] : []));
  return `one of transformers' ${titles.join(', ')}, ${transformerFamilies}`;
}

function timmSettings(kind: string, config: unknown, what: string): Pick<TorchConfig, 'classes' | 'processor'> {
  const { num_classes: classes, model_args: given, pretrained_cfg: pretrained } = read(timmSchema, config, what);
  // The size is said again with the preprocessing.
  const changed = Object.keys(given ?? {}).filter((name) => name !== 'img_size');
  if (changed.length > 0) {
    const found = `${kind} with the settings ${changed.join(', ')} of its own`;
    throw new ThawError('NotSupported', `${what}: found ${found}; expected it as timm builds it. ${fromOnnx}`);
  }
  const { mean, std, crop_pct: kept, crop_mode: mode, interpolation, input_size: shape } = pretrained;
  const whole = mode === 'border' ? 'pad' : 'squash';
  // Squashing first and then cropping would be another way, but pictures as wide as that are rare.
  const isCropped = mode === 'center' || (mode === 'squash' && kept < 1);
  const fit = isCropped ? ({ resize: 'crop', cropFraction: kept } as const) : ({ resize: whole } as const);
  const preprocessing = { channelOrder: 'rgb', scale: 1 / 255, mean, std, ...fit } as const;
  return { classes, processor: { size: shape[1], preprocessing, interpolation } };
}

function read<T>(schema: z.ZodType<T>, config: unknown, what: string): T {
  const { success, data, error } = schema.safeParse(config);
  if (success) return data;
  const [issue] = error.issues;
  throw new ThawError('NotSupported', `${what}: ${issue?.path.join('.')}: ${issue?.message}`);
}
