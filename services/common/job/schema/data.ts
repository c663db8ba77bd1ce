// spec.data: where the samples are, how they are divided, how they are varied.

import { z } from 'zod';
import { testViewsSchema } from '../../modalities/test-views.ts';
import { modalities } from '../../tasks.ts';
import { foldPattern } from '../fold.ts';
import { count, fraction, oneOf, source } from './fields.ts';

/** The variations of all kinds of samples; which of them a task's samples have is checked with the other fields. */
export const augmentationSchema = oneOf(
  Object.assign({}, ...modalities.map(({ fields }) => fields.augment)) as Readonly<Record<string, z.ZodType>>,
).describe('One augmentation: exactly one key.');

const column = (meaning: string) => z.string().min(1).optional().describe(meaning);

export const splitSchema = z
  .strictObject({
    train: fraction('Part of the samples that trains.').optional(),
    validation: fraction('Part that decides on stages and the best epoch.').optional(),
    test: fraction('Part that is evaluated once, at the end.').optional(),
    group: z
      .string()
      .min(1)
      .optional()
      .describe(
        'Column of a group id, such as a patient: no group lies in two sets. Default: a column called group ' +
          "or one whose values have several files each, or the video that a clip's name points to. path turns " +
          'grouping off.',
      ),
    fold: z
      .string()
      .regex(foldPattern, 'expected the number of a fold and that of all, such as 2/5')
      .optional()
      .describe(
        'Cross-validation: `2/5` tests the second of five parts, and divides the rest in the ratio of `train` ' +
          'to `validation`. `thaw run JOB --folds 5` runs all five.',
      ),
    folders: z
      .strictObject({
        train: source('Source of the training set.'),
        validation: source('Source of the validation set.'),
        test: source('Source of the test set.'),
      })
      .optional()
      .describe('Three sources of their own instead of fractions.'),
  })
  .describe(
    'How samples are divided: by the hash of their id, class by class (default 0.8, 0.1, 0.1), or by explicit folders.',
  );

export const dataSchema = z
  .strictObject({
    source: source(
      'The samples: a folder of class folders, tar shards, or a list of files or texts with labels ' +
        '(docs/data.md). For a language model any folder, list or file of texts. Relative paths start at the ' +
        'job file. Also s3://BUCKET/KEY, or a list or tar on a web server; a list’s paths start at its folder.',
      'file:PATH, example:NAME, s3://BUCKET/KEY or https://HOST/LIST.csv',
    ),
    format: z
      .enum(['imageFolder', 'csv', 'jsonl', 'kinetics', 'webdataset'])
      .optional()
      .describe('Default: by what is there. csv and jsonl are both any list, and webdataset is tar shards.'),
    columns: z
      .strictObject({
        path: column('Column of the files.'),
        text: column('Column of the texts, where they stand in the list.'),
        textPair: column('Column of a second text, such as a hypothesis, which is judged with the first.'),
        label: column('Column of the classes, or of the numbers.'),
        labels: z
          .array(z.string().min(1))
          .min(1)
          .optional()
          .describe('Of multi-label classification: columns of 1 and 0, one for each label.'),
        separator: column('Of multi-label classification: what stands between labels in one cell.'),
        split: column('Column of the sets: train, validation and test.'),
        start: column('Of videos: column of the second that a stretch begins at.'),
        end: column('Column of the second that it ends at.'),
      })
      .optional()
      .describe('Names of the columns of a list, where it has others than these or the usual ones (docs/data.md).'),
    encoding: z
      .string()
      .optional()
      .describe('Code page of CSV files that are neither UTF-8 nor UTF-16, such as windows-1252.'),
    split: splitSchema.default({}),
    shards: z
      .int()
      .min(1)
      .max(4096)
      .default(8)
      .describe(
        'Numbered parts of the training set. They decide the result, so they never follow the cluster. At ' +
          'least trainers.max, unless cache.shared is set.',
      ),
    augment: z
      .array(augmentationSchema)
      .max(16)
      .default([])
      .describe('Variations of training samples, applied in order.'),
    views: count(
      'Augmented versions of every training sample; epoch e uses view e mod views. Default: 8 with augment, else 1. Views that come out alike, as with flips alone, are computed once.',
    ).optional(),
    testViews: testViewsSchema
      .optional()
      .describe(
        'For classes and labels of videos and pictures: the test and the finished model average over clips ' +
          'times crops views; training is unchanged. Default: one, the middle.',
      ),
    maxBadSamples: fraction(
      'Part of a set that may be unreadable or missing before the job fails. `thaw data check JOB` lists ' +
        'such samples.',
    ).default(0.01),
  })
  .describe('The data set.');
