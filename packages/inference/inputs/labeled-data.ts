// Reads the DATA argument of `thaw evaluate`: a folder, CSV/JSONL file or example dataset that contains only the
// model's classes.

import { isBucketAddress } from '@thaw/common/data/bucket-address.ts';
import { losesClasses } from '@thaw/common/data/lost-classes.ts';
import type { TrainedSamples } from '@thaw/common/data/trained-samples.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { type LabelKind, labelRules } from '@thaw/common/labels/label-kinds.ts';
import type { Skeleton } from '@thaw/common/labels/skeleton.ts';
import type { TaskName } from '@thaw/common/task-names.ts';
import { compareNames } from '@thaw/common/text/compare-names.ts';
import { nearest } from '@thaw/common/text/nearest.ts';
import { indexByName } from '@thaw/common/text/same-name.ts';
import { InputLedger } from '@thaw/datasets/formats/accounting/input-ledger.ts';
import { remapClasses } from '@thaw/datasets/formats/annotations/classes/remap-classes.ts';
import { requireSameKeypoints } from '@thaw/datasets/formats/annotations/keypoints/resolve-skeleton.ts';
import { expandPath } from '@thaw/datasets/formats/brace-expansion.ts';
import { misplacedWarnings, missingWarnings } from '@thaw/datasets/formats/tables/missing.ts';
import { readNumbers } from '@thaw/datasets/formats/tables/numbers/number-labels.ts';
import { requireLabelColumns } from '@thaw/datasets/formats/tags/label-coverage.ts';
import { type LabelColumn, timeRangesOf } from '@thaw/datasets/sample-list.ts';
import { annotatedNames } from '@thaw/datasets/splits/class-checks.ts';
import { kindOf } from '@thaw/datasets/storage/mounts.ts';
import type { WithDownloadListener } from '@thaw/fetching/download-listener.ts';
import type { ColumnNames } from '@thaw/job/resolved-job.ts';
import { typesIn } from '@thaw/tasks/objectives/token-classification/bio-tags.ts';
import { modalityOf, objectiveOf } from '@thaw/tasks/tasks.ts';
import { asSource } from '@thaw/terminal/command/options.ts';
import type { LabeledSamples } from '../process/messages.ts';
import type { ListedPiece } from './list-pieces.ts';
import { type ListingResources, listPieces } from './list-pieces.ts';
import { type SampleChoice, scoredSamples } from './scored-samples.ts';

export interface DataOptions extends WithDownloadListener, ListingResources {
  readonly cwd: string;
  readonly task: TaskName;
  /** The model's classes; empty for regression. */
  readonly labels: readonly string[];
  /** Called with each warning about the data. */
  readonly warn?: (warning: string) => void;
  /** Column names accepted in addition to the defaults. */
  readonly columns?: ColumnNames | undefined;
  /** The job's `data.ignore`. */
  readonly ignore?: readonly string[] | undefined;
  /** The model's end-of-text marker, accepted in addition to the default. */
  readonly endMark?: string | undefined;
  /** Whether the model takes text pairs. */
  readonly hasPairs?: boolean;
  /** The model's training samples, which are left out. */
  readonly trained?: TrainedSamples | undefined;
  /** The keypoints of a pose model. */
  readonly skeleton?: Skeleton | undefined;
}

const namesShownMax = 8;

interface LeftOut {
  readonly seen: number;
  readonly newClasses: number;
  /** Images and clips that turn out to be near-duplicates of training samples when they are decoded; absent if none does. */
  readonly nearDuplicates?: number;
}

export interface LabeledData extends LabeledSamples, SampleChoice {
  /** The number of samples that are left out, if any: those that the model has seen, and those of new classes. */
  readonly leftOut?: LeftOut;
  /** Set where the samples are parts of one text. */
  readonly areParts?: true;
  /** The number of listed samples that are missing or invalid, and the classes of the missing ones; absent if none is. */
  readonly skipped?: { readonly count: number; readonly classes: readonly string[] };
}

/** Reads the data: a path, a bucket address or example:NAME. Throws SourceNotFound, NotSupported or DataInvalid. */
export async function readLabeledData(data: string, options: DataOptions): Promise<LabeledData> {
  const {
    cwd: baseDirectory,
    indexDirectory: cacheDirectory = options.cacheDirectory,
    fetching,
    buckets,
    task,
  } = options;
  if (buckets && isBucketAddress(data)) {
    (await import('@thaw/datasets/remote/bucket-source.ts')).requireBucketLabels(
      data,
      objectiveOf(task).labels,
      'DATA',
    );
    return buckets.mount(data, modalityOf(task), (location) => {
      if (kindOf(location) || expandPath(location)) return labeledDataAt(location, options);
      throw new ThawError('SourceNotFound', `DATA: ${data} does not exist`);
    });
  }
  const { locate } = await import('@thaw/datasets/locate-source.ts');
  return labeledDataAt(await locate(asSource(data), 'DATA', { baseDirectory, cacheDirectory, fetching }), options);
}

async function labeledDataAt(location: string, options: DataOptions): Promise<LabeledData> {
  const { cacheDirectory, indexDirectory = cacheDirectory, buckets, labels, warn } = options;
  const { labels: kind } = objectiveOf(options.task);
  const { columns, ignore, endMark, hasPairs } = options;
  const reading = {
    columns,
    endMark,
    hasPairs: hasPairs === true,
    cacheDirectory,
    indexDirectory,
    buckets,
    ledger: new InputLedger({ ignore, skipsRows: true }),
  };
  const sampleOptions = { labels: kind, of: modalityOf(options.task), modelClasses: labels, ...reading };
  const {
    samples: listed,
    column,
    warnings,
    areParts,
    labelColumns,
  } = await listPieces(location, 'DATA', sampleOptions);
  const labelWarnings = [...missingWarnings(column), ...misplacedWarnings(column, { missingMax: 1, labels: kind })];
  for (const warning of [...warnings, ...labelWarnings]) warn?.(warning);
  requireLabelColumns({ samples: column, labelColumns }, { labels, owner: 'the model', location: `DATA: ${location}` });
  const { samples: scored, ...choice } = scoredSamples(listed, warn);
  const known = labelRules(kind).stored === 'class' ? ofKnownClasses(scored, labels, location) : scored;
  const { trained } = options;
  const samples = trained
    ? await (await import('./unseen-samples.ts')).unseenSamples(known, {
        trained,
        location,
        listed: column,
        reading: sampleOptions,
      })
    : known;
  const leftOut = { seen: known.length - samples.length, newClasses: scored.length - known.length };
  if (column.skeleton && options.skeleton)
    requireSameKeypoints(column.skeleton, options.skeleton, { location: `DATA: ${location}`, of: 'the model' });
  const sorted = [...samples].sort((a, b) => compareNames(a.id, b.id));
  const numbers = numbersOf(column, { kind, labels });
  for (const warning of numbers.warnings) warn?.(warning);
  const numberOf = annotationClassMapper(column.annotationClasses, { kind, labels, location });
  const regions = sorted.flatMap(({ id, regions }) =>
    regions ? remapClasses(regions, (label) => numberOf(label, id)) : [],
  );
  const missing = new Set(choice.missing);
  // The split of an invalid row is unknown.
  const count = missing.size + (choice.split ? 0 : column.missing.length + column.lacking.length);
  const lostClasses = (losesClasses(kind) ? listed : [])
    .filter(({ id }) => missing.has(id))
    .flatMap((one) => (one.regions ? annotatedNames(one, column.annotationClasses) : [one.label]))
    .concat(choice.split ? [] : column.missingClasses);
  return {
    ...choice,
    ...(count + lostClasses.length > 0 && { skipped: { count, classes: lostClasses } }),
    ...(samples.length < scored.length && { leftOut }),
    ids: sorted.map(({ id }) => id),
    files: sorted.map(({ file }) => file),
    labels: sorted.map(({ label }) => numbers.numberOf(label)),
    ...timeRangesOf(sorted),
    ...(sorted.some(({ piece }) => piece) && { pieces: sorted.flatMap(({ piece }) => piece ?? []) }),
    ...(regions.length > 0 && { regions }),
    ...(areParts && { areParts }),
  };
}

interface ModelClasses {
  readonly kind: LabelKind;
  /** The model's classes. */
  readonly labels: readonly string[];
  readonly location: string;
}

/**
 * Returns a function that maps the dataset's class index of an annotation to the model's. It throws DataInvalid, naming
 * the sample, for an unknown class.
 */
function annotationClassMapper(
  names: readonly string[],
  { kind, labels, location }: ModelClasses,
): (label: number, id: string) => number {
  // The classes of an NER model are B- and I- tags, two per entity type.
  const { textLayout } = labelRules(kind);
  const known = textLayout === 'question' ? names : textLayout === 'words' ? typesIn(labels) : labels;
  const numbers = names.map(indexByName(known));
  return (label, id) => {
    const number = numbers[label] as number;
    if (number >= 0) return number;
    const found = `${id} has the label "${names[label]}", which the model does not know`;
    throw new ThawError('DataInvalid', `DATA: ${location}: ${found}; expected ${known.join(', ')}`);
  };
}

/** Returns `numberOf`, which converts a label to its class index or regression target, and any parsing warnings. */
function numbersOf(
  column: LabelColumn,
  { kind, labels }: { readonly kind: LabelKind; readonly labels: readonly string[] },
) {
  if (labelRules(kind).stored === 'number') return readNumbers(column, 'DATA');
  return { numberOf: labelRules(kind).stored === 'class' ? indexByName(labels) : () => 0, warnings: [] };
}

/**
 * Returns the samples of the model's classes. Other classes are new if the data also has all of the model's. Otherwise
 * they may be renamed ones, and it throws DataInvalid.
 */
function ofKnownClasses(samples: readonly ListedPiece[], labels: readonly string[], location: string) {
  const found = new Set(samples.map(({ label }) => label));
  const labelOf = indexByName(labels);
  const unknown = [...found].filter((label) => labelOf(label) < 0).sort(compareNames);
  if (unknown.length === 0) return samples;
  const known = samples.filter(({ label }) => labelOf(label) >= 0);
  if (new Set(known.map(({ label }) => labelOf(label))).size === labels.length) return known;
  const hint = spellingHint(
    unknown,
    labels.filter((label) => !found.has(label)),
  );
  throw new ThawError(
    'DataInvalid',
    `DATA: ${location}: found ${classes(unknown)}, which the model does not know${hint}; expected samples of its ${classes(labels)}`,
  );
}

function classes(names: readonly string[]): string {
  const shown = names.slice(0, namesShownMax).map((name) => `"${name}"`);
  const more = names.length > shown.length ? ` and ${names.length - shown.length} more` : '';
  return `${names.length === 1 ? 'class' : 'classes'} ${shown.join(', ')}${more}`;
}

function spellingHint(unknown: readonly string[], missing: readonly string[]): string {
  const [near] = nearest(unknown[0] ?? '', missing);
  return near === undefined ? '' : ` (did you mean "${near}" instead of "${unknown[0]}"?)`;
}
