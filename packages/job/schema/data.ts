// spec.data: the dataset's source, splits and augmentation.

import { count, fraction, oneOf, source } from '@thaw/common/schema/fields.ts';
import { testViewsSchema } from '@thaw/tasks/modalities/test-views.ts';
import { modalities } from '@thaw/tasks/tasks.ts';
import { z } from 'zod';
import { foldPattern } from '../fold.ts';

/** The augmentations of all modalities. A cross-field check restricts them to the task's modality. */
export const augmentationSchema = oneOf(
  Object.assign({}, ...modalities.map(({ fields }) => fields.augment)) as Readonly<Record<string, z.ZodType>>,
).describe('One augmentation: exactly one key.');

const column = (meaning: string) => z.string().min(1).optional().describe(meaning);
const splitSource = (split: string) =>
  source(`Source of the ${split} set.`, 'file:PATH, example:NAME or s3://BUCKET/KEY');

export const splitSchema = z
  .strictObject({
    train: fraction('Fraction of the samples in the training set.').optional(),
    validation: fraction(
      'Fraction in the validation set, which is used for early stopping and to select the best epoch.',
    ).optional(),
    test: fraction('Fraction in the test set, which is evaluated once, after training.').optional(),
    group: z
      .string()
      .min(1)
      .optional()
      .describe(
        'Column with a group ID, such as a patient. Each group stays in one split, which prevents data leakage. ' +
          'Default: a column named group, a column whose values each cover several files, or the person or source ' +
          "video in a file's path. Set to `path` to disable grouping.",
      ),
    fold: z
      .string()
      .regex(foldPattern, 'expected FOLD/FOLDS, such as 2/5')
      .optional()
      .describe(
        'K-fold cross-validation. `2/5` tests on the second of five folds and splits the rest in the ratio of ' +
          '`train` to `validation`. `thaw run JOB --folds 5` runs all five.',
      ),
    official: z
      .boolean()
      .optional()
      .describe(
        'Keeps the splits even if test samples are related to training samples, for example to compare with ' +
          'published results. Such a score is labeled as leaky. Default: false.',
      ),
    folders: z
      .strictObject({
        train: splitSource('training'),
        validation: splitSource('validation'),
        test: splitSource('test'),
      })
      .optional()
      .describe('A separate source for each split. In a bucket, these are folders in `source`.'),
  })
  .describe(
    'Train/validation/test split: either deterministic by the hash of the sample ID and stratified by class ' +
      '(default 0.8, 0.1, 0.1, but at most 10,000 videos each for validation and test), or from explicit folders. ' +
      "Fractions or a fold replace the dataset's own splits.",
  );

/** The number of shards, unless the job file or a large dataset calls for another. */
export const defaultShards = 8;

/** The number of shards that the job file alone implies. A large dataset can raise the default. */
export function baseShards({ shards = defaultShards }: { readonly shards?: number | undefined }): number {
  return shards;
}

export const dataSchema = z
  .strictObject({
    source: source(
      'Path or URL of the dataset: a folder with one subfolder per class, tar shards, or a CSV/JSONL file of ' +
        'labeled files or texts (docs/data.md). A language model accepts any folder, table or file of texts. ' +
        'Remote sources are s3://BUCKET/KEY (also gs:// and az://), or the URL of a table or tar file. The path is relative to the job ' +
        "file, and paths inside a table are relative to the table's folder.",
      'file:PATH, example:NAME, s3://BUCKET/KEY or https://HOST/LIST.csv',
    ),
    format: z
      .enum(['imageFolder', 'csv', 'jsonl', 'kinetics', 'webdataset'])
      .optional()
      .describe('Dataset format. Default: detected. csv and jsonl both accept any table; webdataset means tar shards.'),
    columns: z
      .strictObject({
        path: column('Column with the file paths.'),
        text: column('Column with the texts.'),
        textPair: column('Column with the second text of a sentence pair, such as an NLI hypothesis.'),
        label: column('Column with the class labels or regression targets.'),
        labels: z
          .array(z.string().min(1))
          .min(1)
          .optional()
          .describe('For multi-label classification: one 0/1 indicator column per label.'),
        separator: column(
          'For multi-label classification and action detection: the separator between labels in one cell.',
        ),
        split: column('Column with the split: train, validation or test.'),
        start: column("For videos: column with the clip's start time in seconds."),
        end: column("For videos: column with the clip's end time in seconds."),
      })
      .optional()
      .describe('Column names of a CSV/JSONL file, if they are not detected automatically (docs/data.md).'),
    encoding: z
      .string()
      .optional()
      .describe(
        'Character encoding of the text files of the dataset, such as windows-1252. A byte order mark or an XML declaration takes precedence, and YAML files are always Unicode. Default: UTF-8.',
      ),
    ignore: z
      .array(z.string().min(1))
      .max(256)
      .optional()
      .describe(
        'Columns, fields and files that are neither read nor reported as unused, as names or globs: `notes`, ' +
          '`messages.name`, `drafts/`. Paths are relative to the dataset folder.',
      ),
    split: splitSchema.default({}),
    shards: z
      .int()
      .min(1)
      .max(4096)
      .optional()
      .describe(
        'Number of fixed partitions of the training set for data parallel training. The weights depend on the ' +
          'number of shards, never on the number of trainers. At most one trainer per shard trains. Default: 8, or up ' +
          'to 64 for a large dataset (docs/gpu.md).',
      ),
    augment: z
      .array(augmentationSchema)
      .max(16)
      .optional()
      .describe(
        'Data augmentations for training samples, applied in order. Default: none, except for random spatial and ' +
          "temporal crops in a video job's LoRA stage (lp-lora).",
      ),
    views: count(
      'Number of augmented views per training sample; epoch e uses view e mod views. Default: 8 with augment, ' +
        'otherwise 1; lp-lora draws a new view in every epoch. Identical views, such as those from flips alone, are ' +
        'computed once.',
    ).optional(),
    testViews: testViewsSchema
      .optional()
      .describe(
        'Test-time augmentation (TTA) for single- and multi-label image and video classification. Testing and ' +
          'inference average the predictions of clips x crops views; training is unchanged. Default: one center view.',
      ),
    maxBadSamples: fraction(
      'Fraction of a split that may be corrupt or missing before the job fails. `thaw data check JOB` lists ' +
        'these samples. A class may lose half of its training samples, or this fraction if it is larger. ' +
        'Default: 0.05, or up to 5 samples and at most a quarter of a small split.',
    ).optional(),
  })
  .describe('The dataset, its splits and its augmentation.');
