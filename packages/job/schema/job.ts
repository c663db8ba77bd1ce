// The whole job file, version v1alpha1. The custom resource definition, the JSON Schema for editors and the reference
// page are made from this one schema.

import { bucketRetrySecondsDefault } from '@thaw/common/network/retry-deadline.ts';
import { enumWithAliases, fieldsWithAliases, refuseBothNames, withStoredKeys } from '@thaw/common/schema/aliases.ts';
import { byteQuantity, fraction, source } from '@thaw/common/schema/fields.ts';
import { taskNames } from '@thaw/common/task-names.ts';
import { formatNames } from '@thaw/graph/export-formats.ts';
import { metricNames } from '@thaw/tasks/tasks.ts';
import { z } from 'zod';
import { coordinatorSchema, lifecycleFields, podFields, preprocessingSchema, workspaceSchema } from './cluster.ts';
import { dataSchema } from './data.ts';
import { modelSchema } from './model.ts';
import { repeatSchema } from './repeat.ts';
import { selection } from './stage.ts';
import { trainSchema } from './train.ts';

export const apiVersion = 'thaw.dev/v1alpha1';
export const jobKind = 'FineTuneJob';

/** Maximum number of entries in trainers.cache.alsoFor. */
export const alsoForMax = 64;

/** The most trainers of any job. */
export const trainersLimit = 4096;
const trainerCount = z.int().min(1).max(trainersLimit);

export const trainersSchema = z
  .strictObject({
    replicas: trainerCount
      .default(1)
      .describe('Initial number of trainers. If omitted, a local run scales automatically, as with `autoscale`.'),
    min: trainerCount
      .default(1)
      .describe('Minimum number of trainers; training pauses below it. `thaw plan` estimates memory for this number.'),
    max: trainerCount
      .optional()
      .describe(
        'Maximum number of trainers. Trainers beyond data.shards extract features and are then released. Default: ' +
          'no limit for manual scaling, while autoscale stops at data.shards if that is set, and otherwise at 8.',
      ),
    autoscale: z
      .strictObject({})
      .optional()
      .describe(
        '`autoscale: {}` adjusts the number of trainers between min and max to finish the job soonest. ' +
          'Does not affect the trained weights.',
      ),
    threads: z
      .int()
      .min(1)
      .max(256)
      .default(1)
      .describe('CPU threads per trainer. Results are bitwise reproducible only with the same thread count.'),
    engine: z
      .enum(['tensorflow', 'wasm', 'cpu', 'auto'])
      .default('auto')
      .describe(
        'Compute engine. auto selects tensorflow if available, and otherwise wasm, with a warning. wasm is slower, ' +
          'single-threaded and not bitwise identical to tensorflow. cpu is very slow plain JavaScript, for tests.',
      ),
    ...fieldsWithAliases({
      products: z
        .enum(['float32', 'bfloat16'])
        .optional()
        .describe(
          'Precision of matmuls and convolutions; everything else stays float32. The default on GPUs from Ampere ' +
            'on is bfloat16 in a compiled backbone and otherwise TF32. On CPUs with instructions for it, the LoRA step of a video job ' +
            'multiplies by its frozen weights in bfloat16. float32 turns all of these off. bfloat16 (mixed ' +
            'precision) needs AVX-512 BF16, AMX or a GPU from Ampere on. Affects the trained weights.',
        ),
    }),
    compile: z
      .boolean()
      .optional()
      .describe(
        'Whether XLA compiles the backbone on a GPU, in bfloat16 mixed precision where the GPU has it. Default: true ' +
          'for a transformer whose job is long enough to repay the compilation. CPU jobs ignore it. Affects the trained weights.',
      ),
    cache: z
      .strictObject({
        memory: byteQuantity(
          'Memory cache limit per trainer. Default: a fraction of the memory available to the trainer.',
        ).optional(),
        disk: byteQuantity(
          'Disk cache limit per host, shared by all jobs; "0" disables the disk cache. Default: 10Gi, or more ' +
            'if the features need it, up to half of the available space.',
        ).optional(),
        shared: z
          .string()
          .regex(
            /^(file:.+|(s3|gs|az):\/\/\w[\w.-]{1,62}(\/.*)?)$/,
            'expected file:PATH or s3://BUCKET/FOLDER (also gs:// and az://)',
          )
          .optional()
          .describe(
            'A shared folder or s3://BUCKET/FOLDER through which all trainers and later runs share cached ' +
              "features. A relative path is resolved like data.source. Default: the coordinator's cache folder.",
          ),
        alsoFor: z
          .array(selection)
          .min(1)
          .max(alsoForMax)
          .optional()
          .describe(
            "Also caches the features for other jobs' stages, each given as its `trainable` list. Layers that " +
              'this model lacks are skipped with a warning. Sweeps set this automatically.',
          ),
      })
      .optional()
      .describe(
        'Cache for the features of frozen layers and for decoded samples. Does not affect the trained weights.',
      ),
    gpus: z
      .int()
      .min(0)
      .max(1)
      .default(0)
      .describe('GPUs per trainer. 0 trains on the CPU; 1 fails if no GPU is visible.'),
    ...podFields,
  })
  .superRefine(refuseBothNames)
  .overwrite(withStoredKeys)
  .describe('The worker processes for distributed data parallel training, comparable to the ranks of PyTorch DDP.');

export const checkpointSchema = z
  .strictObject({
    everySeconds: z
      .number()
      .min(0.1)
      .max(86_400)
      .default(60)
      .describe('Seconds between checkpoints within an epoch. Does not affect the trained weights.'),
  })
  .describe(
    'Checkpoints, for fault tolerance and `thaw run --resume OUT`. A checkpoint is also saved after every epoch ' +
      'and before a requested stop.',
  );

const bucketSchema = z
  .strictObject({
    retrySeconds: z
      .int()
      .min(1)
      .max(86_400)
      .default(bucketRetrySecondsDefault)
      .describe(
        'Seconds for which a request is retried after transient errors, such as 503 SlowDown or a stalled ' +
          'connection, before the job fails.',
      ),
  })
  .describe('Access to samples and features in a bucket or on a web server. Does not affect the trained weights.');

export const outputSchema = z
  .strictObject({
    uri: z
      .string()
      .regex(/^(file|s3|https?):.+$/, 'expected file:PATH')
      .optional()
      .describe('Output folder, relative to the current directory. Default: file:out/NAME.'),
    modelUri: z
      .string()
      .regex(/^(s3|gs|az):\/\/\w[\w.-]{1,62}\/.+$/, 'expected a folder in a bucket: s3://, gs:// or az://BUCKET/FOLDER')
      .optional()
      .describe(
        'An empty folder in a bucket (s3://, gs:// or az://) that gets the trained model and its card, for `thaw predict`. ' +
          'A later run of a job with the same name replaces them.',
      ),
    formats: z
      .array(z.enum(formatNames))
      .min(1)
      .optional()
      .describe(
        'Export formats (see docs/results.md). Default: tfjs and safetensors, or only safetensors if the model has ' +
          'layers that Keras lacks. safetensors is added if the list has none of tfjs, h5 and keras.',
      ),
    weights: z
      .enum(['best', 'last'])
      .default('best')
      .describe("Which weights to export: those of the last stage's best epoch by `metric`, or the final ones."),
    metric: enumWithAliases(metricNames)
      .optional()
      .describe(
        "Validation metric that selects the best epoch. Default: the last stage's advanceOn.metric, or loss. " +
          'The cosine presets of object detection and semantic segmentation use map and meanIou.',
      ),
    calibrate: z
      .enum(['none', 'temperature'])
      .default('none')
      .describe('Confidence calibration of the predictions by temperature scaling, fitted on the validation set.'),
  })
  .describe('Where and how the trained model is exported.');

export const jobSchema = z.strictObject({
  apiVersion: z.literal(apiVersion).describe('Version of the job file format.'),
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
      task: z
        .enum(taskNames)
        .describe(
          'The task to fine-tune for, such as classification, object detection (bounding boxes), named entity ' +
            'recognition (NER) or supervised fine-tuning (SFT) of an LLM.',
        ),
      defaults: z
        .int()
        .min(1)
        .max(7)
        .optional()
        .describe('Ignored, with a warning. Every new run gets the current defaults, and a stopped run keeps its own.'),
      model: modelSchema,
      data: dataSchema,
      train: trainSchema.prefault({}),
      trainers: trainersSchema.prefault({}),
      output: outputSchema.prefault({}),
      snapshot: checkpointSchema.prefault({}),
      bucket: bucketSchema.optional(),
      retention: z
        .strictObject({
          source: source(
            "The previous task's dataset: a folder of class subfolders or a CSV file. Labels are the source " +
              "model's class names if Thaw trained it, and otherwise its class indices.",
          ),
          maxDrop: fraction(
            "Maximum drop in the previous task's accuracy; 0.05 is five percentage points. Default: no limit.",
          ).optional(),
          onExceed: z
            .enum(['stop', 'rollback'])
            .optional()
            .describe(
              'Action when maxDrop is exceeded. stop ends the stage with its best earlier epoch; rollback undoes ' +
                'the stage. Default: stop.',
            ),
        })
        .optional()
        .describe(
          "Monitors catastrophic forgetting by evaluating the model's previous task before training and in every epoch.",
        ),
      repeat: repeatSchema.optional(),
      coordinator: coordinatorSchema.optional(),
      preprocessing: preprocessingSchema.optional(),
      workspace: workspaceSchema.optional(),
      ...lifecycleFields,
    })
    .describe('The task, model, dataset and training settings.'),
});

/** A job file after per-field validation, with defaults filled in. */
export type JobFile = z.infer<typeof jobSchema>;
export type JobSpec = JobFile['spec'];
