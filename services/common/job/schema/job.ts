// The whole job file, version v1alpha1. The custom resource definition, the JSON Schema for editors and the reference
// page are made from this one schema.

import { z } from 'zod';
import { formatNames } from '../../results/formats.ts';
import { metricNames } from '../../results/metric-text.ts';
import { taskNames } from '../../task-names.ts';
import { coordinatorSchema, lifeFields, podFields, workspaceSchema } from './cluster.ts';
import { dataSchema } from './data.ts';
import { byteQuantity, fraction, source } from './fields.ts';
import { modelSchema } from './model.ts';
import { repeatSchema } from './repeat.ts';
import { selection } from './stage.ts';
import { trainSchema } from './train.ts';

export const apiVersion = 'thaw.dev/v1alpha1';
export const jobKind = 'FineTuneJob';

/** Most other jobs that one keeps features for. */
export const alsoForMax = 64;

export const trainersSchema = z
  .strictObject({
    replicas: z
      .int()
      .min(1)
      .max(4096)
      .default(1)
      .describe(
        'Trainers to start with. A run on one machine whose job does not say it begins with one and takes more as with `autoscale`.',
      ),
    min: z
      .int()
      .min(1)
      .max(4096)
      .default(1)
      .describe('Fewest trainers: with fewer, training stands still. `thaw plan` reckons the memory for them.'),
    max: z
      .int()
      .min(1)
      .max(4096)
      .optional()
      .describe(
        'Most trainers that `thaw scale` may ask for. Default: data.shards. More can help until the first pass over the data is over, if cache.shared is there.',
      ),
    autoscale: z
      .strictObject({})
      .optional()
      .describe(
        'The number changes by itself, between min and max, to what ends the job soonest: more for the first pass over the data, ' +
          'fewer where gradients take longer to exchange than to compute. `autoscale: {}` turns it on. Never changes the result.',
      ),
    threads: z.int().min(1).max(256).default(1).describe('Threads of the engine in one trainer. Decides the bits.'),
    engine: z
      .enum(['tensorflow', 'wasm', 'cpu', 'auto'])
      .default('auto')
      .describe(
        'What computes. auto is tensorflow where there is one for the machine, else wasm, which is said. wasm needs no ' +
          'TensorFlow library, is slower, and has one thread and other bits; cpu is very slow and for tests.',
      ),
    products: z
      .enum(['float32', 'bfloat16'])
      .optional()
      .describe(
        'The numbers that matrices are multiplied in (mixed precision); weights, updates and all else stay float32. bfloat16 ' +
          'is faster for large networks, decides the bits, and needs a processor with AVX-512 BF16 or AMX, or a card from ' +
          'Ampere on. Default: float32.',
      ),
    cache: z
      .strictObject({
        memory: byteQuantity(
          'Most that one trainer holds in memory. Default: a part of the memory it may use.',
        ).optional(),
        disk: byteQuantity(
          'Most that lies in the cache directory of a host, for all jobs together; "0" keeps nothing on disk. Default: 10Gi, or a quarter of the free space if that is less.',
        ).optional(),
        shared: z
          .string()
          .regex(/^(file:.+|s3:\/\/\w[\w.-]{1,62}(\/.*)?)$/, 'expected file:PATH or s3://BUCKET/FOLDER')
          .optional()
          .describe(
            'Folder that all trainers reach, on whatever machine, or one of a bucket, s3://BUCKET/FOLDER: features that one of them ' +
              'has computed are read by the others, by a run that is taken up and by later jobs. A relative one starts where data.source does.',
          ),
        alsoFor: z
          .array(selection)
          .min(1)
          .max(alsoForMax)
          .optional()
          .describe(
            "What stages of other jobs will train, each as in a stage's trainable: the first pass over the data also keeps the features " +
              'that they begin with. What this network lacks is passed over with a warning. Trials of a sweep have the field by themselves.',
          ),
      })
      .optional()
      .describe('Frozen features and decoded samples that are kept. Never changes the result.'),
    gpus: z.int().min(0).max(1).default(0).describe('GPUs of one trainer; 1 without a visible GPU is refused.'),
    ...podFields,
  })
  .describe('The processes that compute.');

export const snapshotSchema = z
  .strictObject({
    everySeconds: z
      .number()
      .min(0.1)
      .max(86_400)
      .default(60)
      .describe(
        'Seconds between two snapshots within an epoch, so most of what a crash costs. Never changes the result.',
      ),
  })
  .describe(
    'The whole state of training, stored beside it: also at the end of every epoch and before an ordered end. ' +
      '`thaw run --resume OUT` goes on from the newest one.',
  );

export const outputSchema = z
  .strictObject({
    uri: z
      .string()
      .regex(/^(file|s3|https?):.+$/, 'expected file:PATH')
      .optional()
      .describe('Folder of the result; a relative one starts at the current folder. Default: file:out/NAME.'),
    formats: z
      .array(z.enum(formatNames))
      .min(1)
      .optional()
      .describe(
        'Formats of the model: onnx for onnxruntime and transformers.js, savedModel for TensorFlow and TF Serving, timm and transformers for PyTorch, gguf for llama.cpp and Ollama. Default: tfjs and ' +
          'safetensors; safetensors alone for networks with layers that Keras lacks. It is added to a list without tfjs, h5 and keras.',
      ),
    weights: z
      .enum(['best', 'last'])
      .default('best')
      .describe('Weights of the result: the best epoch of the last stage by its metric, or the last.'),
    metric: z
      .enum(metricNames)
      .optional()
      .describe("What best means. Default: the last stage's advanceOn.metric, else loss."),
    calibrate: z
      .enum(['none', 'temperature'])
      .default('none')
      .describe('Makes probabilities as right as they are sure: a temperature, fitted on the validation set.'),
  })
  .describe('What comes out.');

export const jobSchema = z.strictObject({
  apiVersion: z.literal(apiVersion).describe('Version of this format.'),
  kind: z.literal(jobKind).describe('Always FineTuneJob.'),
  metadata: z
    .strictObject({
      name: z
        .string()
        .regex(/^[a-z0-9]([a-z0-9.-]{0,251}[a-z0-9])?$/, 'expected lower-case letters, digits, dashes and dots')
        .describe('Name of the job.'),
      namespace: z.string().optional().describe('Kubernetes namespace.'),
      labels: z.record(z.string(), z.string()).optional().describe('Kubernetes labels.'),
      annotations: z.record(z.string(), z.string()).optional().describe('Kubernetes annotations.'),
    })
    .describe('Kubernetes metadata.'),
  spec: z
    .strictObject({
      task: z.enum(taskNames).describe('What is learnt.'),
      model: modelSchema,
      data: dataSchema,
      train: trainSchema.prefault({}),
      trainers: trainersSchema.prefault({}),
      output: outputSchema.prefault({}),
      snapshot: snapshotSchema.prefault({}),
      retention: z
        .strictObject({
          source: source(
            "Where those samples are: a folder of classes or a CSV. Labels are the source's class names where it is a " +
              'result of Thaw, else the indices of its classes.',
          ),
          maxDrop: fraction("Largest fall of the old task's accuracy, 0.05 for five points. Default: none.").optional(),
          onExceed: z
            .enum(['stop', 'rollback'])
            .optional()
            .describe(
              'What then: stop ends the stage, which keeps its best epoch from before. rollback undoes the stage: the ' +
                'schedule goes on from what it began with. Default: stop.',
            ),
        })
        .optional()
        .describe(
          'Samples of the old task: how much of it is forgotten is measured before training and in every epoch.',
        ),
      repeat: repeatSchema.optional(),
      coordinator: coordinatorSchema.optional(),
      workspace: workspaceSchema.optional(),
      ...lifeFields,
    })
    .describe('What is trained, on what, and how.'),
});

/** A job file with defaults filled in and every check of one field passed. */
export type JobFile = z.infer<typeof jobSchema>;
export type JobSpec = JobFile['spec'];
