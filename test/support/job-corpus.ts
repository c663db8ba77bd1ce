// A seeded corpus of jobs over all tasks, presets and dataset sizes. The models and samples are
// tiny and real, and a large dataset repeats its training samples.

import { readFile } from 'node:fs/promises';
import path from 'node:path';
import type { SampleColumns } from '@thaw/common/data/manifest.ts';
import { keyedStream } from '@thaw/common/random/stream.ts';
import { taskNames } from '@thaw/common/task-names.ts';
import { prepareJob } from '@thaw/plan/prepare-job.ts';
import type { PreparedJob } from '@thaw/plan/prepared-job.ts';
import { detrWorkload, taskWorkload, transformerWorkloads, type Workload, writeWorkload } from '../gpu/workloads.ts';

const { vjepa2, xclip, vit } = transformerWorkloads;
export const corpusWorkloads: Readonly<Record<string, Workload>> = {
  ...Object.fromEntries(taskNames.map((task) => [task, taskWorkload(task)])),
  ...{ vjepa2, xclip, vit, detr: detrWorkload },
  'vjepa2 with its own input': { ...vjepa2, model: { ...vjepa2.model, fields: { source: 'file:model' } } },
};

/** Small sizes are drawn more often, because a job takes time in proportion to its size. */
const sizes = [20, 40, 150, 1200, 2500, 21_000].flatMap((size) => [size, size, size]).concat(81_000, 81_000, 330_000);
const annotatedSamplesMax = 21_000;
const presets = ['linear-probe', 'last-blocks', 'lp-ft', 'lp-lora', 'ulmfit', 'fastai', 'full', 'auto'];
const stages =
  '[{name: a, trainable: [last(1)], epochs: 4}, {name: b, trainable: ["**"], steps: 900, learningRate: 0.01}]';
const schedules = [
  [],
  [],
  [],
  [`train.schedule.stages=${stages}`],
  ...presets.map((one) => [`train.schedule.preset=${one}`]),
];
const settings = [
  'train.microBatch=3',
  'train.optimizer={adamw: {learningRate: 0.004}}',
  'train.optimizer={sgd: {learningRate: 0.1}}',
  'train.localSteps=8',
  'train.ema.decay=0.9',
  'train.schedule.epochs=7',
  'data.shards=4',
  'model.adapters.rank=2',
  'output.metric=loss',
  'trainers.gpus=1',
  'repeat.schedule="@daily"',
];

export interface CorpusJob {
  readonly samples: number;
  readonly set: readonly string[];
}

/** One job for each schedule. */
export function corpusJobs(workload: string): CorpusJob[] {
  return schedules.map((schedule, index) => {
    const stream = keyedStream(7, 'initialise', workload, index);
    const samples = sizes[Math.floor(sizes.length * stream.uniform())] as number;
    return { samples, set: [...schedule, ...settings.filter(() => stream.uniform() < 0.09)] };
  });
}

/** Writes a workload's files, and returns the function that prepares its jobs. */
export async function openCorpus(
  baseDir: string,
  workload: Workload,
): Promise<(job: CorpusJob, prepare?: typeof prepareJob) => Promise<PreparedJob>> {
  await writeWorkload(baseDir, workload);
  const { task, model, data } = JSON.parse(await readFile(path.join(baseDir, 'job.yaml'), 'utf8'));
  const jobText = JSON.stringify({ task, model: { ...model, head: undefined }, data: data.source });
  const options = {
    jobText,
    fileName: 'job.yaml',
    baseDir,
    cacheDirectory: path.join(baseDir, 'cache'),
    hasTensorflow: true,
  };
  const small = await prepareJob({ ...options, set: ['data.shards=1'] });
  return async ({ samples, set }, prepare = prepareJob) => {
    const { job, manifest, dataRoot: root } = small;
    const { train } = manifest.sets;
    const sets = {
      ...manifest.sets,
      train: repeated(train, train.regions ? Math.min(samples, annotatedSamplesMax) : samples),
    };
    const facts = { format: job.data.format, missing: [], warnings: [], listingWarnings: [], reading: { unused: [] } };
    const dataset = { ...facts, root, manifest: { ...manifest, sets } };
    return prepare({
      ...options,
      set,
      stored: { data: dataset, settings: small.tokenizer && job.model.preprocessing },
    });
  };
}

function repeated({ timeRanges, videos, folds: _, ...columns }: SampleColumns, length: number): SampleColumns {
  const repeat = (column: Iterable<unknown>, count = length) => {
    const values = Array.from(column);
    return new Array(count).fill(0).map((_, row) => values[row % values.length]);
  };
  const longer = Object.entries(columns).map(([name, column]) => [name, column && repeat(column)]);
  return { ...Object.fromEntries(longer), videos, timeRanges: timeRanges && repeat(timeRanges, 2 * length) };
}
