// Reads the image processor settings in transformers' preprocessor_config.json. There are two variants. ConvNext's has
// a size and a crop fraction, and from 384 pixels up resizes without keeping the aspect ratio. The others have a size
// and an optional crop size.

import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import type { DeclaredSettings } from '@thaw/tasks/modalities/images/settings.ts';
import { z } from 'zod';
import { parseConfig } from '../sources/model-file.ts';

export interface ImageProcessor {
  /** Height and width of the model's input images, in pixels. */
  readonly size: number;
  readonly preprocessing: DeclaredSettings;
}

export const pixelCount = z.int().min(8).max(4096);
export const cropFraction = z.number().gt(0).max(1);
export const channels = z.tuple([z.number(), z.number(), z.number()]);
export const deviations = z.tuple([z.number().gt(0), z.number().gt(0), z.number().gt(0)]);

const square = z
  .object({ height: pixelCount, width: pixelCount })
  .refine(({ height, width }) => height === width, 'expected a square');
const edge = z.object({ shortest_edge: pixelCount });

const processorSchema = z.object({
  image_processor_type: z.string().optional(),
  feature_extractor_type: z.string().optional(),
  size: z.union([pixelCount, edge, square]),
  crop_pct: cropFraction.optional(),
  crop_size: z.union([pixelCount, square]).optional(),
  do_center_crop: z.boolean().optional(),
  do_resize: z.literal(true).default(true),
  do_rescale: z.literal(true).default(true),
  do_normalize: z.boolean().default(true),
  rescale_factor: z
    .number()
    .gt(0)
    .default(1 / 255),
  image_mean: channels.default([0.485, 0.456, 0.406]),
  image_std: deviations.default([0.229, 0.224, 0.225]),
});
type Processor = z.infer<typeof processorSchema>;

/** Size in pixels from which ConvNext's processor squashes images instead of cropping them. */
const squashedFrom = 384;

/** Reads a parsed preprocessor_config.json; `what` names the file in errors. Throws NotSupported. */
export function readImageProcessor(file: unknown, what: string): ImageProcessor {
  if (file === null) {
    const remedy = 'create it with `processor.save_pretrained(FOLDER)` in transformers';
    throw new ThawError('NotSupported', `${what}: file not found next to config.json; ${remedy}`);
  }
  const data = parseConfig(processorSchema, withoutNulls(file), what);
  const { do_normalize: isNormalized, image_mean: mean, image_std: std, rescale_factor: scale } = data;
  const { size, ...fit } = isConvNextProcessor(data) ? fitOfConvNext(data) : fitOfOthers(data);
  return {
    size,
    preprocessing: {
      channelOrder: 'rgb',
      scale,
      mean: isNormalized ? mean : [0, 0, 0],
      std: isNormalized ? std : [1, 1, 1],
      ...fit,
    },
  };
}

/** Types that only resize, crop, rescale and normalize as their fields specify. */
const knownTypes =
  /^(ViT|DeiT|Beit|Bit|CLIP|ConvNext|Siglip|MobileNetV[12]|PoolFormer|Pvt|Segformer|DINOv3ViT)(ImageProcessor|FeatureExtractor)/;

/** Rejects a processor with steps or defaults of its own, for a model of any architecture. Throws NotSupported. */
export function requireKnownProcessor(file: unknown, what: string): void {
  const fields: Readonly<Record<string, unknown>> = Object(withoutNulls(file));
  const refuse = (problem: string): never => {
    throw new ThawError('NotSupported', `${what}: ${problem}`);
  };
  const step = ['do_flip_channel_order', 'do_flip_channels', 'include_top', 'rescale_offset'].find(
    (key) => fields[key],
  );
  if (step) refuse(`${step} is not supported`);
  const type = fields.image_processor_type ?? fields.feature_extractor_type;
  if (type === undefined) return;
  if (!knownTypes.test(String(type))) refuse(`${type} is not supported`);
  if (fields.do_normalize !== false && !(fields.image_mean && fields.image_std))
    refuse('image_mean or image_std is missing');
}

/** Some transformers versions write every possible field, with null for the unused ones. */
function withoutNulls(file: unknown): unknown {
  if (typeof file !== 'object' || file === null || Array.isArray(file)) return file;
  return Object.fromEntries(Object.entries(file).filter(([, value]) => value !== null));
}

/** How an image is resized and cropped to the model's input size. */
type Fit = Pick<DeclaredSettings, 'resize' | 'cropFraction'> & { readonly size: number };

function isConvNextProcessor({
  crop_pct: cropped,
  image_processor_type: type,
  feature_extractor_type: older,
}: Processor): boolean {
  return typeof cropped === 'number' || /^ConvNext/.test(type ?? older ?? '');
}

function fitOfConvNext({ size: given, crop_pct: cropped }: Processor): Fit {
  const size = lengthOf(given);
  if (size >= squashedFrom) return { size, resize: 'squash' };
  return { size, resize: 'crop', cropFraction: cropped ?? 224 / 256 };
}

function fitOfOthers({ size, crop_size: crop, do_center_crop: isCropped = crop !== undefined }: Processor): Fit {
  const scaled = lengthOf(size);
  if (!isCropped && typeof size === 'object' && 'shortest_edge' in size) return { size: scaled, resize: 'crop' };
  if (!isCropped) return { size: scaled, resize: 'squash' };
  const cropped = crop === undefined ? scaled : lengthOf(crop);
  // Squashing followed by cropping would be a third mode, but images wide enough for that to matter are rare.
  return { size: cropped, resize: 'crop', ...(cropped < scaled && { cropFraction: cropped / scaled }) };
}

function lengthOf(size: Processor['size']): number {
  if (typeof size === 'number') return size;
  return 'height' in size ? size.height : size.shortest_edge;
}
