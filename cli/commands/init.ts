// The command `thaw init FOLDER`, which writes a job file for a dataset.
// `thaw run FOLDER` writes the same file and starts training.

import { lstat, stat, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { isBucketSource } from '@thaw/common/data/bucket-address.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { availableMemory } from '@thaw/common/system/available-memory.ts';
import { type TaskName, taskNames } from '@thaw/common/task-names.ts';
import { expandPath } from '@thaw/datasets/formats/brace-expansion.ts';
import { type GuessedJob, guessJob } from '@thaw/datasets/guessing/guess-job.ts';
import { withoutSecrets } from '@thaw/fetching/source-url.ts';
import { isWithin } from '@thaw/job/parse.ts';
import { valueAt } from '@thaw/job/problems.ts';
import type { ColumnNames } from '@thaw/job/resolved-job.ts';
import { dataSchema } from '@thaw/job/schema/data.ts';
import { setField, withFields } from '@thaw/job/set-fields.ts';
import { nameOf } from '@thaw/job/short-form.ts';
import { clipModality } from '@thaw/tasks/modalities/clips/clips.ts';
import type { StatedSampling } from '@thaw/tasks/modalities/clips/settings.ts';
import { modalityOf } from '@thaw/tasks/tasks.ts';
import { downloadReporter } from '@thaw/terminal/command/download-progress.ts';
import { requireWritableFile } from '@thaw/terminal/command/local-paths.ts';
import { type FieldOptions, fieldOverrides, gpusOption } from '@thaw/terminal/command/options.ts';
import { shownPath, typedPath } from '@thaw/terminal/command/paths.ts';
import { suggestSimilarFile } from '@thaw/terminal/command/similar-file.ts';
import { availableGpus } from '@thaw/terminal/command/trainer-gpus.ts';
import type { World } from '@thaw/terminal/command/world.ts';
import { plainText } from '@thaw/terminal/display-width.ts';
import { writeText } from '@thaw/terminal/write-text.ts';
import { Command, Option } from 'commander';
import type { NewJob } from '../model-trial/model-trial.ts';
import { readingText } from '../view/reading-text.ts';
import { datasetNotes, jobText, setsSchedule } from './job-text.ts';
import { prepareFile } from './prepare-file.ts';
import { decideOnGpus, leavesTrainersOpen, type TrainerChoices } from './several-gpus.ts';

export function initCommand(world: World): Command {
  return new Command('init')
    .description('create a job file for a dataset')
    .argument(
      '<data>',
      'path or bucket address (s3://, gs://, az://) of a dataset: a folder of images, videos, texts or annotations; a CSV/JSONL/Parquet file; or a text file',
    )
    .addOption(taskOption())
    .addOption(gpusOption())
    .action(async (data: string, options: InitOptions) => {
      const { file, guessed } = await initJob(world, data, options);
      const shown = shownPath(world, file);
      if (!guessed)
        throw new ThawError('OutputConflict', `${shown}: the file already exists; rename or remove it first`);
      const lines = [...readingText(guessed.reading), ...guessed.warnings.map((one) => plainText(`warning: ${one}`))];
      writeText(world.stderr, `${lines.join('\n')}\n`);
      writeText(world.stdout, `${plainText(shown)}: train with \`${world.command} run ${typedPath(world, file)}\`\n`);
    });
}

export interface InitOptions extends TrainerChoices, Partial<FieldOptions> {
  readonly task?: TaskName;
}

export function taskOption(): Option {
  return new Option('--task <task>', 'task to train on the dataset, if not the detected one').choices(taskNames);
}

interface InitialJob {
  /** Absolute path of the job file. */
  readonly file: string;
  /** Absent if the file already existed and was left unchanged. */
  readonly guessed?: GuessedJob;
}

/**
 * Creates the job file for a dataset in the working directory, named after the dataset. Throws SourceNotFound or
 * DataInvalid. `gpus` defaults to 1 if this machine has a usable GPU. With several, the model is opened to estimate
 * how many of them make the job faster.
 */
export async function initJob(world: World, data: string, options: InitOptions = {}): Promise<InitialJob> {
  const location = isBucketSource(data) ? data.replace(/\/+$/, '') : await existingPath(world, data);
  const main = expandPath(location)?.folder ?? location;
  const file = path.join(world.cwd, `${nameOf(path.basename(main, path.extname(main)))}.yaml`);
  if (await lstat(file).catch(() => null)) return { file };
  await requireWritableFile(file, 'writing the job file');
  const set = fieldOverrides({ set: [], ...options });
  const usual = await guessJob(location, options.task, columnsIn(set), {
    s3: world.s3,
    fetching: downloadReporter(world),
  });
  const gpus = options.gpus === 0 ? [] : availableGpus(world.env);
  const [gpu] = gpus;
  const written = {
    dataPath: isBucketSource(data) ? location : path.relative(world.cwd, location) || '.',
    gpus: gpu ? 1 : options.gpus,
    set,
  };
  const textFor = (model: string): string => jobText({ ...usual, model }, written);
  const guessed = await fitToDataset(world, { guessed: usual, file: shownPath(world, file), set, textFor });
  const device = gpu ? ` on ${plainText(gpu.name)}` : '';
  writeText(world.stderr, `found ${plainText(guessed.found)}: ${guessed.task} with ${guessed.model}${device}\n`);
  for (const note of datasetNotes(guessed)) writeText(world.stderr, `${plainText(note)}\n`);
  const prepare = () => prepareFile(world, shownPath(world, file), { jobText: jobText(guessed, written), set });
  const isOpen = gpus.length > 1 && leavesTrainersOpen(options);
  const decision = isOpen ? await decideOnGpus(prepare, { gpus, memoryBytes: availableMemory() }) : null;
  if (decision) writeText(world.stderr, `${decision.note}\n`);
  await writeFile(file, jobText(guessed, { ...written, several: decision?.settings }), { flag: 'wx' });
  return { file, guessed };
}

/** Resolves a path, which may be a brace pattern. Throws SourceNotFound, or NotSupported for an address. */
async function existingPath({ cwd }: World, data: string): Promise<string> {
  const location = path.resolve(cwd, data);
  if (isAddress(data)) {
    const expected = 'expected a path, or a folder in a bucket: s3://, gs:// or az://';
    throw new ThawError('NotSupported', `found ${withoutSecrets(data)}; ${expected}`);
  }
  if ((await stat(location).catch(() => null)) || expandPath(location)) return location;
  const expected = 'expected a folder of samples or a table (.csv, .tsv, .jsonl, .parquet)';
  throw new ThawError(
    'SourceNotFound',
    `${data}: no such file or folder; ${expected}${await suggestSimilarFile(location)}`,
  );
}

/** Whether an argument is a URL instead of a path. */
export function isAddress(argument: string): boolean {
  return /^[a-z][a-z0-9]+:\/\//.test(argument);
}

/** Returns the columns that `--set` arguments name. The job's own validation reports values of another type. */
function columnsIn(set: readonly string[]): ColumnNames | undefined {
  const fields = set.map(setField).filter(({ path }) => path.slice(0, 3).join('.') === 'spec.data.columns');
  const columns = valueAt(withFields({ spec: { data: {} } }, fields), ['spec', 'data', 'columns']);
  return dataSchema.shape.columns.safeParse(columns).data;
}

/** Chooses the model and the sampling of videos, unless `--set` replaces the model. */
async function fitToDataset(world: World, job: NewJob): Promise<GuessedJob> {
  const { file, set, textFor } = job;
  const isModelSet = set.map(setField).some(({ path }) => isWithin(['spec', 'model', 'source'], path));
  if (isModelSet) return job.guessed;
  const { chooseModel } = await import('../model-trial/choose-model.ts');
  const chosen = await chooseModel(world, job);
  if (modalityOf(chosen.task) !== clipModality) return chosen;
  const prepared = await prepareFile(world, file, { jobText: textFor(chosen.model), set }).catch((thrown: unknown) => {
    // The file is still useful, and running it reports the problem with its location.
    if (thrown instanceof ThawError) return null;
    throw thrown;
  });
  const { sampling, segments }: StatedSampling = prepared?.job.model.preprocessing ?? {};
  const { unfreezingCost } = await import('@thaw/plan/unfreezing-cost.ts');
  const { seconds } = (prepared && unfreezingCost(prepared)) ?? {};
  const isSkipped = prepared?.job.trainers.gpus === 0 && (seconds ?? 0) > cpuUnfreezingSecondsMax;
  return {
    ...chosen,
    ...(sampling && { input: { sampling, segments } }),
    ...(seconds !== undefined && !setsSchedule(set) && { unfreezing: { seconds, isSkipped } }),
  };
}

/** Without a GPU, a new job trains only the head if unfreezing would take longer. */
const cpuUnfreezingSecondsMax = 2 * 3600;
