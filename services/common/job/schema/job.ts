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
      .describe('Trainers to start with. If it is left out, a run on one machine scales as with `autoscale`.'),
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
        'Most trainers. Default: data.shards. With cache.shared, more can help in the first pass over the data.',
      ),
    autoscale: z
      .strictObject({})
      .optional()
      .describe(
        '`autoscale: {}` lets the number of trainers change, between min and max, to what ends the job ' +
          'soonest. Never changes the result.',
      ),
    threads: z.int().min(1).max(256).default(1).describe('Threads of the engine in one trainer. Decides the bits.'),
    engine: z
      .enum(['tensorflow', 'wasm', 'cpu', 'auto'])
      .default('auto')
      .describe(
        'auto is tensorflow where the machine has it, else wasm, with a warning. wasm is slower, and has one ' +
          'thread and other bits; cpu is very slow and for tests.',
      ),
    products: z
      .enum(['float32', 'bfloat16'])
      .optional()
      .describe(
        'Precision of matmuls and convolutions; everything else stays float32. Default: TF32 on GPUs from Ampere ' +
          'on, otherwise float32. float32 turns TF32 off. bfloat16 (mixed precision) is faster for large models and ' +
          'needs AVX-512 BF16, AMX or a GPU from Ampere on. Changes the result.',
      ),
    cache: z
      .strictObject({
        memory: byteQuantity(
          'Most that one trainer holds in memory. Default: a part of the memory it may use.',
        ).optional(),
        disk: byteQuantity(
          'Disk limit of a host, for all jobs together; "0" keeps nothing. Default: 10Gi, or a quarter of the ' +
            'free space if that is less.',
        ).optional(),
        shared: z
          .string()
          .regex(/^(file:.+|s3:\/\/\w[\w.-]{1,62}(\/.*)?)$/, 'expected file:PATH or s3://BUCKET/FOLDER')
          .optional()
          .describe(
            'A folder that all trainers reach, or s3://BUCKET/FOLDER, through which they and later runs share ' +
              'features. A relative path starts where data.source does.',
          ),
        alsoFor: z
          .array(selection)
          .min(1)
          .max(alsoForMax)
          .optional()
          .describe(
            'Also keeps the features for stages of other jobs, each given as its trainable. Layers that this ' +
              'network lacks are skipped with a warning. Sweeps set it themselves.',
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
      .describe('Seconds between snapshots within an epoch. Never changes the result.'),
  })
  .describe(
    'Checkpoints, from which `thaw run --resume OUT` goes on. They are also taken after every epoch and ' +
      'before a requested stop.',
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
        'Formats of the model (docs/results.md says what opens each). Default: tfjs and safetensors, or ' +
          'safetensors alone where Keras lacks a layer. safetensors is added to a list without tfjs, h5 and ' +
          'keras.',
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
      .describe('Calibrates probabilities by a temperature that is fitted on the validation set.'),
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
              'What happens beyond maxDrop: stop ends the stage with its best epoch before that; rollback undoes ' +
                'the stage. Default: stop.',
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
