// Proposes a minimal job for a dataset, and checks the proposal by listing the dataset as the job would.

import { isBucketSource } from '@thaw/common/data/bucket-address.ts';
import type { DataReading } from '@thaw/common/data/data-reading.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { type LabelKind, labelRules } from '@thaw/common/labels/label-kinds.ts';
import type { TaskName } from '@thaw/common/task-names.ts';
import { plural } from '@thaw/common/text/number-text.ts';
import { resolveSplit } from '@thaw/job/resolve.ts';
import type { ColumnNames } from '@thaw/job/resolved-job.ts';
import { clipModality } from '@thaw/tasks/modalities/clips/clips.ts';
import type { StatedSampling } from '@thaw/tasks/modalities/clips/settings.ts';
import type { Turn } from '@thaw/tasks/modalities/texts/conversation.ts';
import { defaultSequenceLength } from '@thaw/tasks/modalities/texts/text-settings.ts';
import { modalityOf, objectiveOf } from '@thaw/tasks/tasks.ts';
import { InputLedger } from '../formats/accounting/input-ledger.ts';
import { nullIfInvalid } from '../formats/accounting/invalid-rows.ts';
import { unusedWarnings } from '../formats/accounting/unused-warnings.ts';
import { boxTable } from '../formats/annotations/box-table.ts';
import { DataPath, isSampleFile } from '../formats/data-path.ts';
import { findData, supportsTables } from '../formats/formats.ts';
import { DatasetFiles } from '../formats/joins/dataset-files.ts';
import { findTables, mainTable } from '../formats/joins/find-tables.ts';
import { splitFlags } from '../formats/joins/split-flags.ts';
import { missingText } from '../formats/tables/missing.ts';
import { tarsAt } from '../formats/tars/tar-shards.ts';
import { type MountOptions, requireBucketLabels, withBucketSource } from '../remote/bucket-source.ts';
import type { SampleList } from '../sample-list.ts';
import { assignSplits, completeReading } from '../splits/assign-splits.ts';
import { requireClasses } from '../splits/class-checks.ts';
import { labelWarnings } from '../splits/label-checks.ts';
import { storageOf, withAddresses } from '../storage/mounts.ts';
import { detectTask } from './detect-task.ts';
import { openLabelError, requireExplained, rivalDoubt } from './explain-dataset.ts';
import { type DetectedTask, guessTable } from './guess-table.ts';

export interface GuessedJob extends DetectedTask {
  /** A small model that can be trained for the task on a laptop. */
  readonly model: string;
  /** Input settings that were chosen for the dataset: a larger size for small objects, or the sampling of videos. */
  readonly input?: { readonly width: number; readonly height: number } | StatedSampling;
  /** The reason for the model, as a sentence, if it was chosen from the data. */
  readonly choice?: string;
  /** Set if the default schedule would unfreeze: the estimated time of that, and whether the job file turns it off. */
  readonly unfreezing?: { readonly seconds: number; readonly isSkipped: boolean };
  /** A description of the dataset, as a phrase to follow "found". */
  readonly found: string;
  readonly trainSamples: number;
  /** The number of shards, if a small dataset needs a smaller global batch than the default. */
  readonly shards?: number;
  /** The column to group by when splitting. */
  readonly group?: string | undefined;
  /** Whether to train LoRA adapters, because the model is large. */
  readonly hasAdapters?: true;
  readonly reading: DataReading;
  /** Warnings about the dataset, one sentence each. */
  readonly warnings: readonly string[];
}

/**
 * Guesses the job for an absolute path or a bucket address, apart from the task and the columns that are given. Throws SourceNotFound, or
 * DataInvalid if no job explains the dataset.
 */
export function guessJob(
  source: string,
  given?: TaskName,
  named?: ColumnNames,
  access: Pick<MountOptions, 's3' | 'fetching'> = {},
): Promise<GuessedJob> {
  if (!isBucketSource(source)) return guessAt(source, given, named);
  return withBucketSource(source, { ...access, field: sourceField }, async (location) => {
    const guessed = await guessAt(location, given, named);
    return { ...guessed, ...withAddresses({ reading: guessed.reading, warnings: guessed.warnings }) };
  });
}

const sourceField = 'spec.data.source';

async function guessAt(location: string, given?: TaskName, named?: ColumnNames): Promise<GuessedJob> {
  const dataPath = await DataPath.at(location, sourceField);
  const detected = given ? await withColumns(dataPath, given, named) : await detectTask(dataPath, named);
  if (storageOf(location).isRemote) requireBucketLabels(location, objectiveOf(detected.task).labels);
  const { task, alternatives, labelCandidates, rivalTable, doubt = rivalDoubt(rivalTable) } = detected;
  const columns = named ? { ...detected.columns, ...named } : detected.columns;
  const proposal = { dataPath, task, columns, rivalTable, isTaskGiven: given !== undefined, modelFor };
  if (labelCandidates) throw openLabelError(proposal, labelCandidates);
  const [of, { labels }] = [modalityOf(task), objectiveOf(task)];
  const ledger = new InputLedger({ skipsRows: true });
  const chat = task === 'chat' ? new ChatSize(location) : undefined;
  const data = await findData(dataPath, { of, labels, columns, ledger, mayMiss: true, written: chat });
  const { samples, warnings, arePairs } = await data.read();
  samples.mergeEquivalentNames();
  const isComplete = samples.missing.length + samples.lacking.length === 0;
  if (samples.length === 0 && !isComplete)
    throw new ThawError(
      samples.missing.length > 0 ? 'SourceNotFound' : 'DataInvalid',
      `${location}: ${missingText(samples)}`,
    );
  requireExplained(proposal, samples, ledger);
  if (labelRules(labels).stored === 'class' && isComplete) requireClasses(samples.labels, samples, location);
  const splits = assignSplits(samples, { split: resolveSplit({}), of, labels });
  // A job that names the column would skip samples that have no value in it.
  const isGrouped =
    splits.groupColumn && samples.lists.length > 0 && [...samples].every(({ likelyGroup }) => likelyGroup);
  const reading = completeReading(ledger.reading, samples, splits);
  return {
    task,
    model: modelFor(task, arePairs),
    found: descriptions[labels](samples, { noun: arePairs ? 'text pair' : of.noun, format: reading.format }),
    trainSamples: splits.sets.filter((set) => set === 'train').length,
    columns,
    doubt,
    group: isGrouped ? splits.groupColumn : undefined,
    alternatives: {
      ...alternatives,
      ...(!given && haveSegments(samples) && { actionDetection: 'most videos have several rows' }),
    },
    ...(chat && { hasAdapters: true }),
    ...(chat?.isSmall && { shards: fewShards }),
    ...(samples.length < (smallBatchSamples[task] ?? 0) && { shards: smallBatchShards }),
    reading,
    warnings: [
      ...labelWarnings(samples, { labels, of }, reading.labels),
      ...warnings,
      ...unusedWarnings(ledger),
      ...(isComplete ? [] : [`${missingText(samples)}; \`thaw data check\` lists them all`]),
    ],
  };
}

/** Guesses the columns for a given task. If that fails, the task's reader reports what it expects. */
async function withColumns(dataPath: DataPath, task: TaskName, named: ColumnNames | undefined): Promise<DetectedTask> {
  const { labels } = objectiveOf(task);
  const of = modalityOf(task);
  if (task === 'actionDetection') return { task, columns: await segmentColumns(dataPath, named) };
  const isPlain =
    (labelRules(labels).isUnlabeled && isSampleFile(of, dataPath.location)) || (await tarsAt(dataPath, of));
  if (isPlain || !supportsTables(labels)) return { task };
  const { isFile, location, field } = dataPath;
  if (!isFile && (await splitFlags.find(dataPath, { labels, of, ledger: new InputLedger() }))) return { task };
  const file = isFile ? location : mainTable((await findTables(dataPath, { labels, of, columns: named })).chosen)?.file;
  if (file === undefined) return { task };
  const dataset = isFile ? undefined : await DatasetFiles.at(dataPath);
  return (await guessTable(file, field, { given: task, named, dataset }).catch(nullIfInvalid)) ?? { task };
}

/** Returns the columns that the dataset has as a table of clips, if the reader of action tables needs their names. */
async function segmentColumns(dataPath: DataPath, named: ColumnNames | undefined): Promise<ColumnNames | undefined> {
  const options = { of: modalityOf('actionDetection'), labels: objectiveOf('actionDetection').labels, columns: named };
  const ledger = new InputLedger({ skipsRows: true });
  if (await findData(dataPath, { ...options, ledger }).catch(nullIfInvalid)) return undefined;
  return (await withColumns(dataPath, 'videoClassification', named).catch(nullIfInvalid))?.columns;
}

type Description = (
  samples: SampleList,
  about: { readonly noun: string; readonly format: string | undefined },
) => string;

const annotated: Description = ({ length }, { format }) =>
  `${plural(length, 'image')} with ${format === boxTable.title ? format : `${format} annotations`}`;

/** Phrases to follow "found", by label type. */
const descriptions: Readonly<Record<LabelKind, Description>> = {
  classes: ({ length, labels }, { noun }) => `${plural(length, noun)} in ${labels.length} classes`,
  tags: ({ length, annotationClasses }, { noun }) =>
    `${plural(length, noun)} with any of ${plural(annotationClasses.length, 'label')}`,
  numbers: ({ length }, { noun }) => `${plural(length, noun)} with numeric targets`,
  boxes: annotated,
  points: annotated,
  outlines: annotated,
  masks: ({ length }) => `${plural(length, 'image')} with masks`,
  moments: ({ length, segmentCount }) => `${plural(length, 'video')} with ${plural(segmentCount, 'action segment')}`,
  replies: ({ length }) => plural(length, 'conversation'),
  answers: ({ length }) => `${plural(length, 'question')} with answers`,
  entities: ({ length }) => `${plural(length, 'text')} with entities`,
  none: ({ length }) => plural(length, 'text'),
};

/** Whether most files have several time ranges, which suggests action segments in long videos. */
function haveSegments(samples: SampleList): boolean {
  const rows = new Map<string, number>();
  if (samples.timeRanges) for (const file of samples.files) rows.set(file, (rows.get(file) ?? 0) + 1);
  return [...rows.values()].filter((count) => count > 1).length > rows.size / 2;
}

const [resnet18, resnet50] = ['hf:timm/resnet18.a1_in1k', 'hf:timm/resnet50.a1_in1k'];
const models: Partial<Record<TaskName, string>> = {
  languageModeling: 'hf:distilbert/distilgpt2',
  chat: 'hf:HuggingFaceTB/SmolLM2-135M-Instruct',
  tokenClassification: 'hf:distilbert/distilbert-base-cased',
  questionAnswering: 'hf:distilbert/distilbert-base-cased-distilled-squad',
  semanticSegmentation: resnet18,
  keypointDetection: resnet18,
  actionDetection: resnet18,
  objectDetection: resnet50,
  instanceSegmentation: resnet50,
};

/** The default frozen models. ADRs 17 and 25 compare them with alternatives. */
function modelFor(task: TaskName, arePairs = false): string {
  if (models[task]) return models[task];
  const modality = modalityOf(task);
  if (modality === clipModality) return 'hf:facebook/vjepa2-vitl-fpc64-256';
  if (!modality.canBeInline) return 'hf:timm/efficientnet_b0.ra_in1k';
  // A sentence encoder is not trained on two texts in one sequence.
  return arePairs ? 'hf:distilbert/distilbert-base-uncased' : 'hf:sentence-transformers/all-MiniLM-L6-v2';
}

/** Estimates the number of packed sequences while conversations are listed. */
class ChatSize {
  readonly #file: string;
  #sequences = 0;

  constructor(file: string) {
    this.#file = file;
  }

  get isSmall(): boolean {
    return trainFraction * this.#sequences < chatStepsMin * defaultStepSequences;
  }

  add(sample: string | Uint8Array) {
    const turns = JSON.parse(String(sample)) as readonly Turn[];
    const characters = turns.reduce((sum, { content }) => sum + content.length, turnCharacters);
    // A long conversation takes exactly one sequence, however long it is.
    this.#sequences += Math.min(1, characters / sequenceCharacters);
    return { file: this.#file, offset: 0, bytes: sample.length };
  }
}

/** Estimated characters per packed sequence, and the chat template's overhead per conversation. */
const [sequenceCharacters, turnCharacters] = [4 * defaultSequenceLength, 120];
/** The default number of sequences per step for a generative model, and the minimum number of steps per epoch. */
const [defaultStepSequences, chatStepsMin] = [16, 30];
const trainFraction = 0.8;
/** A small dataset gets fewer shards, which makes each step smaller and gives an epoch more steps. */
const fewShards = 4;
/** With fewer samples, these tasks need many small batches to learn rare classes (ADRs 32 and 33). */
const smallBatchSamples: Partial<Record<TaskName, number>> = { semanticSegmentation: 200, tokenClassification: 2000 };
const smallBatchShards = 2;
