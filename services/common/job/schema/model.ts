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
      .describe(
        'Numbers that all inputs of a layer are brought down to: more learn more, and send more in each step. Default: 8.',
      ),
    alpha: positive('What an adapter adds is multiplied by alpha / rank. Default: twice the rank.').optional(),
    layers: z
      .array(z.string().min(1).max(1024))
      .min(1)
      .max(256)
      .optional()
      .describe(
        'Dense layers and convolutions that get one: globs over layer paths (block_*_query), last(n) or block(NAME). ' +
          'Default: query and value in each block of a transformer; in other networks every one of the backbone, but ' +
          'those that work channel by channel or are narrower than the rank.',
      ),
    source: z
      .string()
      .regex(/^file:.+$/, 'expected file:FOLDER')
      .optional()
      .describe(
        'In place of the others: a folder with adapters that PEFT has written, or an earlier run (OUT/model/adapter). Training goes on ' +
          'from them, and from their head where it has the same shape.',
      ),
  })
  .describe(
    'LoRA: layers of the backbone stay as they are, and a small one learns beside each. The result has them merged, and is like its ' +
      'source. A stage that does not say what it trains then trains them and the head.',
  );

const dropoutSchema = oneOf({
  source: nothing("The rates of the source's config.json, as in transformers."),
  rate: z.number().gt(0).lt(1).describe('One rate for all places at which transformers drops in such a network.'),
}).describe(
  'Dropout within the blocks of a transformer, where a stage computes them in every step; what lies before them is computed once, and ' +
    'without. That of a new head is a layer of `head`. Default: none. Networks of Keras have their own as layers, which always count.',
);

const featuresSchema = z
  .strictObject({
    grid: count(
      'The patches of a frame are averaged to at most so many rows and columns. Default: all are kept.',
    ).optional(),
    precision: z.enum(['float16', 'float32']).default('float16').describe('The numbers in which features are stored.'),
  })
  .describe(
    'Of clips: what is stored of the frozen network, and given to the head. Jobs that agree in it share one pass over the videos, whatever their heads. ' +
      '`{precision: float32}` keeps everything. Default: {grid: 2} for V-JEPA 2, else everything.',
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
