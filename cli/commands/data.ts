// The command `thaw data check JOB`, which reads every sample of a job and lists the ones that training would skip.

import { writeFile } from 'node:fs/promises';
import path from 'node:path';
import { DurationCache } from '@thaw/common/data/duration-cache.ts';
import { lostClassText } from '@thaw/common/data/lost-classes.ts';
import { failStorage } from '@thaw/common/errors/storage-failed.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { systemClock } from '@thaw/common/system/clock.ts';
import { makeFolder } from '@thaw/common/system/write-file.ts';
import { csvText } from '@thaw/common/text/csv-text.ts';
import { plural } from '@thaw/common/text/number-text.ts';
import { type CheckedData, checkData, type FoundSample } from '@thaw/datasets/check-data.ts';
import { maxBadSamplesSetting } from '@thaw/datasets/formats/tables/missing.ts';
import type { IndexedDataset } from '@thaw/datasets/index-dataset.ts';
import { parseJobFile } from '@thaw/job/parse.ts';
import type { JobSpec } from '@thaw/job/schema/job.ts';
import { openPretrained } from '@thaw/plan/open-pretrained.ts';
import { labelRulesOf, modalityOf, nounOf } from '@thaw/tasks/tasks.ts';
import { downloadReporter } from '@thaw/terminal/command/download-progress.ts';
import { isForeignFile } from '@thaw/terminal/command/local-paths.ts';
import { addFieldOptions, type FieldOptions, fieldOverrides, readJobText } from '@thaw/terminal/command/options.ts';
import { isSameDestination, protectForeignFile, protectInputs } from '@thaw/terminal/command/protect-inputs.ts';
import type { World } from '@thaw/terminal/command/world.ts';
import { plainText } from '@thaw/terminal/display-width.ts';
import { progressLine } from '@thaw/terminal/progress-line.ts';
import { writeText } from '@thaw/terminal/write-text.ts';
import { Command } from 'commander';
import { readAsTraining } from '../checking/read-as-training.ts';
import { type JobFiles, jobFiles, listedInputs, namedInputs } from '../destinations/job-inputs.ts';
import { readingText } from '../view/reading-text.ts';
import { jobFileFor } from './job-to-run.ts';
import { prepareFile } from './prepare-file.ts';

interface CheckOptions extends FieldOptions {
  readonly list?: string;
  readonly preview?: string;
  readonly json: boolean;
}

export function dataCommand(world: World): Command {
  const command = new Command('data').description("check and preview a job's dataset");
  const checking = command
    .command('check')
    .description('read every sample and report missing, unreadable and duplicate samples')
    .argument('<job>', 'job file (YAML), or a dataset as for thaw init')
    .option('--list <file>', 'write all findings to this CSV file')
    .option('--preview <file>', 'write an HTML page of preprocessed samples with their labels')
    .option('--json', 'print JSON', false)
    .action(async (given: string, options: CheckOptions) =>
      check(world, await jobFileFor(world, given, { set: options.set, use: 'checking its dataset' }), options),
    );
  addFieldOptions(checking);
  return command;
}

async function check(world: World, job: string, options: CheckOptions): Promise<void> {
  const { list, preview, json } = options;
  const set = fieldOverrides(options);
  const file = path.resolve(world.cwd, job);
  const parsed = parseJobFile(await readJobText(file), job, set);
  await requireDestinations(world, jobFiles(world, parsed, job), options);
  const { spec } = parsed.job;
  const { cacheDirectory, s3, hub } = world;
  const locations = { baseDirectory: path.dirname(file), cacheDirectory, s3, fetching: downloadReporter(world) };
  // Checking a conversation's length and format requires the model's tokenizer and chat template.
  const isChat = labelRulesOf(spec.task).textLayout === 'conversation';
  const model = isChat ? await openPretrained({ parsed, spec }, { ...locations, hub }) : undefined;
  const line = progressLine(world.stderr, systemClock);
  const onProgress = (done: number, total: number): void => line.show('read', done, total);
  const decode = async (indexed: IndexedDataset) => {
    const { prepared, warnings } = await preparedOrStandIn(world, { job, set, spec }, indexed);
    return { ...(await readAsTraining(prepared, new DurationCache(cacheDirectory), onProgress)), warnings };
  };
  const checking = { ...locations, model, decode: modalityOf(spec.task).openCheck ? undefined : decode };
  const checked = await checkData(spec, checking, onProgress).finally(() => line.clear());
  if (list !== undefined) await writeOutput(path.resolve(world.cwd, list), findingsCsv(checked), 'writing --list');
  writeText(
    world.stdout,
    json
      ? `${JSON.stringify(checked, null, 2)}\n`
      : checkSummary(job, checked, { ...spec.data, noun: isChat ? 'conversation' : nounOf(spec.task) }),
  );
  if (!checked.isEnough) world.exitWith(1);
  else if (preview !== undefined) await writePreview(world, { job, set }, path.resolve(world.cwd, preview));
}

/** Throws OutputConflict if an output would replace an input or the other output. */
async function requireDestinations(world: World, given: JobFiles, options: CheckOptions): Promise<void> {
  const [list, preview] = [options.list, options.preview].map((name) => name && path.resolve(world.cwd, name));
  if (list && preview && !list.startsWith('/dev/') && isSameDestination(list, preview))
    throw new ThawError('OutputConflict', '--preview: same file as --list; use separate files');
  for (const [option, file, signature] of [
    ['--list', list, /^"?id"?,"?set"?,"?reason\b/],
    ['--preview', preview, /: samples<\/title>/],
  ] as const) {
    if (!file) continue;
    const destination = { option, writes: [file], isForeign: await isForeignFile(file, signature) };
    await protectInputs(world, destination, namedInputs(given));
    if (destination.isForeign) await protectInputs(world, destination, () => listedInputs(given, world.cacheDirectory));
    protectForeignFile(destination);
  }
}

/** Writes in place, because the file may be a pipe or a device. Throws StorageFailed. */
async function writeOutput(file: string, text: string, activity: string): Promise<void> {
  await makeFolder(path.dirname(file))
    .then(() => writeFile(file, text))
    .catch(failStorage(file, activity));
}

interface JobArguments {
  readonly job: string;
  /** Field overrides from the command line. */
  readonly set: readonly string[];
}

/** A dataset can be checked before its model is available, with the sampling of a model that has no preference. */
async function preparedOrStandIn(
  world: World,
  { job, set, spec }: JobArguments & { readonly spec: JobSpec },
  indexed: IndexedDataset,
) {
  try {
    return { prepared: await prepareFile(world, job, { set, indexed }), warnings: [] };
  } catch (thrown) {
    if (!(thrown instanceof ThawError) || thrown.code === 'DataInvalid') throw thrown;
    const { task, data, model } = spec;
    const { frames, framesPerSecond, sampling, segments, windows } =
      (model.input as Readonly<Record<string, unknown>>) ?? {};
    const input = { frames, framesPerSecond, sampling, segments, windows, size: standInSize };
    const standIn = { source: 'builtin:mobilenetV2', weights: { none: {} }, input };
    const jobText = JSON.stringify({ task, model: standIn, data });
    const warning = `the clips were checked without the model's settings, because the job cannot start: ${thrown.message}`;
    return { prepared: await prepareFile(world, job, { jobText, indexed }), warnings: [warning] };
  }
}

const standInSize = 32;

/** Writes an HTML page of preprocessed samples. Also opens the model, which determines the preprocessing. */
async function writePreview(world: World, { job, set }: JobArguments, file: string): Promise<void> {
  const { previewPage } = await import('../checking/preview-page.ts');
  const prepared = await prepareFile(world, job, { set });
  await writeOutput(file, await previewPage(prepared), 'writing --preview');
  writeText(world.stderr, `wrote a preview of the preprocessed samples to ${file}\n`);
}

const findingsShownMax = 20;

interface SummaryOptions {
  readonly maxBadSamples?: number | undefined;
  /** The noun for one sample, such as `image`. */
  readonly noun: string;
}

export function checkSummary(job: string, checked: CheckedData, { maxBadSamples, noun }: SummaryOptions): string {
  const { samples, missing, moments, unreadable, copies, doubtful = [], over, problem, warnings } = checked;
  const badCount = missing.length + unreadable.length;
  const unusable = moments?.unusable ?? [];
  const allowed = `data.maxBadSamples: ${maxBadSamples ?? 'default'}`;
  const worstBadFraction = Math.max(...over.map(({ bad, samples }) => bad / samples));
  const remedy =
    over.length > 0 && worstBadFraction < 1 ? `; \`--set ${maxBadSamplesSetting(worstBadFraction)}\` skips them` : '';
  const overLimitMessage = `too many to skip (${allowed}): ${over.map(overLimitText).join('; ')}${remedy}`;
  const withinLimitMessage = problem === undefined ? `training skips them (${allowed})` : 'training needs some of them';
  const bad = [
    ...(badCount > 0
      ? [`${badCount} of ${plural(samples, noun)} ${badCount === 1 ? 'is' : 'are'} missing or unreadable`]
      : []),
    ...(unusable.length > 0
      ? [`${unusable.length} of ${plural(moments?.listed ?? 0, 'action segment')} cannot be used`]
      : []),
  ];
  const first =
    bad.length === 0
      ? `all ${plural(samples, noun)} can be read`
      : `${bad.join(', and ')}: ${over.length > 0 ? overLimitMessage : withinLimitMessage}`;
  const duplicatesText =
    copies.length === 0 ? '' : `; ${copies.length} ${copies.length === 1 ? 'is a duplicate' : 'are duplicates'}`;
  const suspectCount = new Set(doubtful.map(({ id }) => id)).size;
  const suspectText = suspectCount === 0 ? '' : `; ${suspectCount} ${suspectCount === 1 ? 'needs' : 'need'} review`;
  const found = [...missing, ...unusable, ...unreadable, ...doubtful, ...copies];
  const more =
    found.length > findingsShownMax
      ? [`and ${found.length - findingsShownMax} more: --list FILE writes all findings`]
      : [];
  const unread = problem === undefined ? [] : [plainText(`the remaining samples were not read: ${problem}`)];
  const warningLines = warnings.map((warning) => plainText(`warning: ${warning}`));
  const lines = [
    `${job}: ${first}${suspectText}${duplicatesText}`,
    ...found.slice(0, findingsShownMax).map(findingLine),
    ...more,
    ...unread,
    ...readingText(checked.reading),
    ...warningLines,
  ];
  return `${lines.join('\n')}\n`;
}

/** Describes a split with too many bad samples: "2 of 4 validation samples (0 allowed)". */
function overLimitText({ of, name, bad, samples, allowed }: CheckedData['over'][number]): string {
  if (name !== undefined) return `${lostClassText({ name, bad, samples })} (${allowed} allowed)`;
  return `${bad} of ${samples} ${of === 'moments' ? 'action segments' : `${of} samples`} (${allowed} allowed)`;
}

function findingLine({ id, set, reason }: FoundSample): string {
  return plainText(`  ${id}${set === null ? '' : ` (${set})`}: ${reason}`);
}

export function findingsCsv({ missing, moments, unreadable, doubtful = [], copies }: CheckedData): string {
  const found = [...missing, ...(moments?.unusable ?? []), ...unreadable, ...doubtful, ...copies];
  const rows = found.map(({ id, set, reason, label, line }) => [id, set, reason, label ?? null, line ?? null]);
  return csvText(['id', 'set', 'reason', 'label', 'line'], rows);
}
