// spec.model: the pretrained network, how it wants its samples, where it is cut, and the new head.

import { z } from 'zod';
import { modalities } from '../../tasks.ts';
import { builtinNames } from '../builtin-networks.ts';
import { count, nothing, oneOf, positive, source } from './fields.ts';
import { headLayerSchema } from './head-layer.ts';

const builtins = builtinNames.map((name) => `builtin:${name}`).join(', ');

/** The input settings of all kinds of samples; which of them a task's samples have is checked with the other fields. */
export const inputSchema = z
  .strictObject(Object.assign({}, ...modalities.map(({ fields }) => fields.input.shape)) as z.ZodRawShape)
  .describe(modalities.map(({ fields }) => fields.input.description).join(' '));

export const weightsSchema = oneOf({
  source: z
    .string()
    .regex(/^(file|example|s3|https?):.+$/, 'expected file:PATH, example:NAME, s3:, http: or https:')
    .describe(
      "A Keras file, safetensors or a tfjs layers-model; its layers are found by their names, for builtin:resnet50 also by torchvision's. An http(s): or s3://BUCKET/KEY address is best with `#sha256=…` behind it. `example:vgg16-imagenet` is for builtin:vgg16.",
    ),
  none: nothing('Random weights, drawn from train.seed as Keras draws them.'),
}).describe('The weights of a builtin: model, which has none of its own: exactly one key.');

const adaptersSchema = z
  .strictObject({
    rank: z
      .int()
      .min(1)
      .max(4096)
      .optional()
      .describe('Rank of each adapter: a higher one learns more, and sends more in each step. Default: 8.'),
    alpha: positive('What an adapter adds is multiplied by alpha / rank. Default: twice the rank.').optional(),
    layers: z
      .array(z.string().min(1).max(1024))
      .min(1)
      .max(256)
      .optional()
      .describe(
        'Dense layers and convolutions that get one: globs (block_*_query), last(n) or block(NAME). Default: ' +
          'query and value of a transformer, else all of the backbone that are neither depthwise nor narrower ' +
          'than the rank.',
      ),
    source: z
      .string()
      .regex(/^file:.+$/, 'expected file:FOLDER')
      .optional()
      .describe(
        'Instead of the other fields: adapters of PEFT or of an earlier run (OUT/model/adapter) to continue ' +
          'from, with their head if its shape fits.',
      ),
  })
  .describe(
    'LoRA: a small layer learns beside each frozen one, and is merged into it in the result. By default a ' +
      'stage trains the adapters and the head.',
  );

const dropoutSchema = oneOf({
  source: nothing("The rates of the source's config.json, as in transformers."),
  rate: z.number().gt(0).lt(1).describe('One rate for all places at which transformers drops in such a network.'),
}).describe(
  'Dropout in the blocks of a transformer that a stage computes in every step. Default: none. Dropout ' +
    'layers of `head` and of Keras networks always apply.',
);

const featuresSchema = z
  .strictObject({
    grid: count(
      'The patches of a frame are averaged to at most so many rows and columns. Default: all are kept.',
    ).optional(),
    precision: z.enum(['float16', 'float32']).default('float16').describe('The numbers in which features are stored.'),
  })
  .describe(
    'Of clips: what is stored of the frozen network for the head. Jobs that agree in it share one pass ' +
      'over the videos. `{precision: float32}` keeps everything. Default: {grid: 2} for V-JEPA 2, else ' +
      'everything.',
  );

export const modelSchema = z
  .strictObject({
    source: source(
      `The pretrained model: hf:OWNER/NAME of the Hugging Face hub (@REVISION behind it pins it), a file of Keras (.h5, .keras) or ONNX (.onnx) or a tfjs layers-model (its model.json), as file:PATH or from https://… or s3://BUCKET/KEY (best with #sha256=… behind it), example:NAME (docs/models.md), or a topology of Keras (${builtins}).`,
      'file:PATH, hf:OWNER/NAME, https://HOST/FILE, s3://BUCKET/KEY, example:NAME or builtin:NAME',
    ),
    weights: weightsSchema.optional(),
    input: inputSchema.optional(),
    cut: z
      .string()
      .min(1)
      .optional()
      .describe(
        'Name of the layer where the old head ends. Default: the last layer before the classifier; where answers have places, the last one whose maps are a sixteenth as high and wide as the input.',
      ),
    features: featuresSchema.optional(),
    head: z
      .array(headLayerSchema)
      .max(64)
      .optional()
      .describe(
        'Layers of the new head, without the output layer, which follows from task and data. Default: globalAveragePooling where the network ends in maps of features, else none; convolutions where answers have places.',
      ),
    adapters: adaptersSchema.optional(),
    dropout: dropoutSchema.optional(),
  })
  .describe('The pretrained network and its new head.');
