// Formats the job file that `thaw init` writes for a dataset, with common settings as commented-out lines.

import { manualPage } from '@thaw/common/environment/manual-page.ts';
import { roughTimeText } from '@thaw/common/text/number-text.ts';
import type { GuessedJob } from '@thaw/datasets/guessing/guess-job.ts';
import { benefitsFromUnfreezing, fineTuningSamplesMin } from '@thaw/job/rules/fine-tuning-stage.ts';
import type { BatchSettings, GpuSettings } from '@thaw/plan/gpu-settings.ts';
import { Document, type Scalar } from 'yaml';

/** Returns notes about the dataset that the user should read before training, one sentence each. */
export function datasetNotes({ choice, doubt, unfreezing, alternatives = {} }: GuessedJob): string[] {
  const others = Object.entries(alternatives).map(([task, reason]) => `${reason}, so --task ${task} also fits`);
  const skipped = unfreezing?.isSkipped
    ? `unfreezing would take up to about ${roughTimeText(unfreezing.seconds)} without a GPU, so only the head is trained`
    : undefined;
  return [choice, skipped, doubt, ...others].filter((note) => note !== undefined);
}

const loraLine = 'schedule: {preset: lp-lora}   # train the head, then LoRA with augmentation';
const headOnlyLine = 'schedule: {preset: linear-probe}   # train only the head, which is much faster';

/** Suggested schedules for tasks where unfreezing the last blocks is not the usual next step. */
const schedules: Partial<Record<GuessedJob['task'], string>> = {
  languageModeling: 'schedule: {preset: full}   # train all layers',
  chat: 'schedule: {preset: full, epochs: 5}   # train for at most 5 epochs',
  videoClassification: loraLine,
  videoTagging: loraLine,
  actionDetection: 'schedule: {preset: linear-probe, epochs: 60}   # train the head on a frozen backbone',
};

const lastBlocksLine = 'schedule: {preset: last-blocks}   # train the head, then unfreeze the last blocks';
/** The presets of a job that benefits from unfreezing (ADR 33). */
const unfreezingPresets = {
  partial: { preset: 'last-blocks', reason: 'slower than linear-probe, but usually better' },
  probeFirst: { preset: 'lp-ft', reason: 'trains all layers, which usually beats linear-probe' },
  full: { preset: 'full', reason: 'trains all layers, which usually beats linear-probe' },
};
/** Fields that choose the trained layers themselves, or that change what the preset means. */
const scheduleFields = /^(spec\.)?(train\.schedule|model\.adapters|(train|model|defaults)=)/;

export function setsSchedule(set: readonly string[]): boolean {
  return set.some((field) => scheduleFields.test(field));
}

const samplingReasons = {
  'model.input.sampling': 'uniform spreads the frames over each segment; dense takes them from its middle',
  'model.input.segments': 'chosen from the durations of the videos; the cost grows in proportion',
};

interface Written {
  readonly dataPath: string;
  /** GPUs per trainer. */
  readonly gpus: number | undefined;
  readonly several?: GpuSettings | null | undefined;
  /** The `--set` arguments of the run that the file is written for. */
  readonly set?: readonly string[];
}

export function jobText(guessed: GuessedJob, { dataPath, gpus, several, set = [] }: Written): string {
  const { task, found, input, columns, group, hasAdapters } = guessed;
  const shards = several?.batch?.shards ?? guessed.shards;
  const settings = { ...(input && { input }), ...(hasAdapters && { adapters: { rank: 8 } }) };
  const model = input || hasAdapters ? { source: guessed.model, ...settings } : guessed.model;
  const notes = [found, ...datasetNotes(guessed)];
  const source = /^((s3|gs|az):|[\w./-]+$)/.test(dataPath) ? dataPath : `file:${dataPath}`;
  const data = {
    source,
    ...(columns && { columns }),
    ...(group !== undefined && { split: { group } }),
    ...(shards !== undefined && { shards }),
  };
  const isShort = Object.keys(data).length === 1;
  const schedule = setsSchedule(set) ? null : writtenSchedule(guessed, gpus);
  const train = {
    ...(several?.batch && trainSettings(several.batch)),
    ...(schedule && { schedule: { preset: schedule.preset } }),
  };
  const hasTrain = Object.keys(train).length > 0;
  const job = new Document({
    task,
    model,
    data: isShort ? source : data,
    ...(gpus !== undefined && { trainers: { gpus, ...(several && { replicas: several.replicas }) } }),
    ...(hasTrain && { train }),
  });
  const reasons = {
    ...samplingReasons,
    ...(several && gpuReasons(several)),
    'train.schedule.preset': schedule?.reason,
  };
  for (const [field, reason] of Object.entries(reasons)) {
    const value = job.getIn(field.split('.'), true) as Scalar | undefined;
    if (value) value.comment = ` ${reason}`;
  }
  const otherSchedule = guessed.unfreezing ? headOnlyLine : (schedules[task] ?? lastBlocksLine);
  const suggested = [...(schedule ? [] : [otherSchedule]), 'seed: 1'];
  // The suggested settings continue the `train` section, which comes last if the job has one.
  return `# ${notes.map((note) => note.replace(/\s+/g, ' ')).join(';\n# ')}.
${String(job).trimEnd()}

# Uncomment the settings you want; \`thaw plan\` shows their effect. More settings: ${manualPage('recipes.md')}
${hasTrain ? '' : '# train:\n'}${suggested.map((line) => `${hasTrain ? '  # ' : '#   '}${line}\n`).join('')}`;
}

/** The preset that the file names, with the reason; null if it leaves the schedule to the default. */
function writtenSchedule({ task, trainSamples, unfreezing }: GuessedJob, gpus: number | undefined) {
  if (unfreezing?.isSkipped)
    return { preset: 'linear-probe', reason: 'lp-lora, the default, also trains the backbone' };
  if (!benefitsFromUnfreezing(task, trainSamples)) return null;
  const forClassifier = gpus && task === 'imageClassification' ? 'probeFirst' : 'partial';
  const { preset, reason } = unfreezingPresets[task === 'tokenClassification' ? 'full' : forClassifier];
  return { preset, reason: `${reason} with ${fineTuningSamplesMin[task]}+ samples` };
}

function trainSettings({ microBatch, localSteps }: BatchSettings): object {
  return { microBatch, ...(localSteps > 1 && { localSteps }) };
}

/** The comments on the fields that several GPUs need. */
function gpuReasons({ batch, seconds, singleSeconds }: GpuSettings): Record<string, string> {
  return {
    'data.shards': 'at most one GPU trains on each shard',
    'trainers.replicas': `an estimated ${roughTimeText(seconds)} instead of ${roughTimeText(singleSeconds)} on one GPU`,
    ...(batch && { 'train.microBatch': `per shard, for a batch size of ${batch.shards * batch.microBatch}` }),
    'train.localSteps': 'steps between exchanges, which would otherwise slow the GPUs',
  };
}
