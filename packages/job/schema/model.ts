// spec.model: the pretrained model, its preprocessing, where its backbone ends, and the new head.

import { count, emptyObject, oneOf, positive, source } from '@thaw/common/schema/fields.ts';
import { headLayerSchema } from '@thaw/common/schema/head-layer.ts';
import { builtinNames } from '@thaw/graph/builtin-models.ts';
import { clipPoolings } from '@thaw/graph/head-search/clip-pooling.ts';
import { modalities } from '@thaw/tasks/tasks.ts';
import { z } from 'zod';

const builtins = builtinNames.map((name) => `builtin:${name}`).join(', ');

/** The input settings of all modalities. A cross-field check restricts them to the task's modality. */
export const inputSchema = z
  .strictObject(Object.assign({}, ...modalities.map(({ fields }) => fields.input.shape)) as z.ZodRawShape)
  .describe(modalities.map(({ fields }) => fields.input.description).join(' '));

export const weightsSchema = oneOf({
  source: z
    .string()
    .regex(/^(file|example|s3|gs|az|https?):.+$/, 'expected file:PATH, example:NAME, s3:, gs:, az:, http: or https:')
    .describe(
      'A Keras, safetensors or tfjs layers-model file. Layers are matched by name; builtin:resnet50 also accepts ' +
        "torchvision's names. Append `#sha256=…` to an http(s): or s3://BUCKET/KEY URL to verify the download. " +
        '`example:vgg16-imagenet` has weights for builtin:vgg16.',
    ),
  none: emptyObject("Random weights for training from scratch, with Keras' initializers and train.seed."),
}).describe('Weights for a builtin: model, which is only an architecture: exactly one key.');

const adaptersSchema = z
  .strictObject({
    rank: z
      .int()
      .min(1)
      .max(4096)
      .optional()
      .describe(
        'LoRA rank (r). A higher rank has more capacity and sends more gradient data per step. Default: 8, or 16 with lp-lora.',
      ),
    alpha: positive("LoRA alpha. Each adapter's output is scaled by alpha / rank. Default: twice the rank.").optional(),
    layers: z
      .array(z.string().min(1).max(1024))
      .min(1)
      .max(256)
      .optional()
      .describe(
        "Dense and convolution layers to adapt (PEFT's target modules): globs (block_*_query), last(n) or " +
          "block(NAME). Default: a transformer's query and value projections; in other models, all backbone " +
          'layers that are neither depthwise nor narrower than the rank. lp-lora has its own (docs/models.md).',
      ),
    source: z
      .string()
      .regex(/^file:.+$/, 'expected file:FOLDER')
      .optional()
      .describe(
        'Continues training adapters from PEFT or an earlier run (OUT/model/adapter), including their head if its ' +
          'shape matches. Cannot be combined with the other fields.',
      ),
  })
  .describe(
    'LoRA (parameter-efficient fine-tuning): trains low-rank adapters alongside frozen layers and merges them ' +
      'into the exported model. By default, a stage trains the adapters and the head.',
  );

const dropoutSchema = oneOf({
  source: emptyObject("Uses the dropout probabilities in the model's config.json, as transformers does."),
  rate: z.number().gt(0).lt(1).describe('Dropout probability for every dropout layer of the transformer.'),
}).describe(
  'Dropout in the transformer blocks that run in every step (those after the cached frozen prefix). ' +
    'Default: none. Dropout layers in `head` and in Keras models are always active in training.',
);

const featuresSchema = z
  .strictObject({
    grid: count(
      "Average-pools each frame's patches to at most this many rows and columns. Default: no pooling.",
    ).optional(),
    precision: z.enum(['float16', 'float32']).default('float16').describe('Data type of the cached features.'),
  })
  .describe(
    "For video models: reduces the frozen backbone's features before they are cached for the head. Jobs with the " +
      'same setting share one pass over the videos. This field replaces the whole default, so `{}` disables pooling. Default: ' +
      '{grid: 2} for V-JEPA 2, otherwise no reduction.',
  );

export const modelSchema = z
  .strictObject({
    source: source(
      'The pretrained model: hf:OWNER/NAME on the Hugging Face Hub (append @REVISION to pin it); a Keras (.h5, ' +
        '.keras), ONNX (.onnx) or tfjs layers-model (model.json) file, as file:PATH or an https://… or ' +
        's3://BUCKET/KEY URL (append #sha256=… to verify it); example:NAME (docs/models.md); or a Keras ' +
        `architecture (${builtins}).`,
      'file:PATH, hf:OWNER/NAME, https://HOST/FILE, s3://BUCKET/KEY, example:NAME or builtin:NAME',
    ),
    weights: weightsSchema.optional(),
    input: inputSchema.optional(),
    cut: z
      .string()
      .min(1)
      .optional()
      .describe(
        'Name of the last backbone layer, to which the new head is attached. Default: the last layer before the ' +
          'classifier or, for dense prediction tasks such as detection and segmentation, the last one with stride 16. ' +
          "A video transformer's depth is chosen from the data (docs/models.md).",
      ),
    pooling: z
      .enum(clipPoolings)
      .optional()
      .describe(
        "How the default head of a video classifier pools a clip's features: over space and time (mean), for each " +
          'time step (ordered), or as differences between time steps (motion). Default: chosen from the data.',
      ),
    features: featuresSchema.optional(),
    head: z
      .array(headLayerSchema)
      .max(64)
      .optional()
      .describe(
        'Layers of the new head, excluding the output layer, which is derived from the task and dataset. Default: ' +
          'a feature pyramid for semantic segmentation (docs/models.md); convolutions for other dense prediction ' +
          'tasks; otherwise globalAveragePooling if the backbone outputs feature maps, or no layers.',
      ),
    adapters: adaptersSchema.optional(),
    dropout: dropoutSchema.optional(),
  })
  .describe('The pretrained model and its new head, for transfer learning.');
