// The interface of a dataset format, which detects its files at a path and reads them. formats.ts registers all
// formats.

import type { DurationCache } from '@thaw/common/data/duration-cache.ts';
import type { LabelKind } from '@thaw/common/labels/label-kinds.ts';
import type { ColumnNames } from '@thaw/job/resolved-job.ts';
import type { Modality, SampleFiles } from '@thaw/tasks/modalities/modality.ts';
import type { ExtractedSamples } from '../extracted-samples.ts';
import type { SampleListing } from '../sample-list.ts';
import type { InputLedger } from './accounting/input-ledger.ts';
import type { DataPath } from './data-path.ts';
import type { LabelWriter } from './label-writer.ts';

export interface SampleFormat {
  /** The display name, which follows "expected" in messages: "YOLO", "one folder per class". */
  readonly title: string;
  /**
   * Detects this format at a path, opening only a few files; null if it does not match. Throws SourceNotFound or
   * DataInvalid if the dataset matches but is incomplete. Only a format that matches may write to the ledger.
   */
  find(dataPath: DataPath, options: ReaderOptions): Promise<FoundData | null>;
  /**
   * Whether the first object of a JSON file has this format. Used to infer the task for formats that only their content
   * identifies.
   */
  begins?(object: Readonly<Record<string, unknown>>): boolean;
  /** Writers that export labels in this format; absent if no annotation tool imports it. */
  readonly writers?: readonly LabelWriter[];
}

export interface FoundData {
  /** Set if a folder's samples are rows or records, so that a job can name a group column. */
  readonly hasColumns?: true;
  /** The folder whose files belong to the dataset, if the path is a file that represents it, such as data.yaml. */
  readonly folder?: DataPath | undefined;
  /** Lists the samples with their labels. Throws SourceNotFound or DataInvalid. */
  read(): Promise<SampleListing>;
  /**
   * Returns the absolute paths of all files needed to read the dataset on another machine. Throws the same errors as
   * `read`.
   */
  files(): Promise<Iterable<string>>;
  /** Returns the annotation types that the first images have in addition to boxes; absent for other data. */
  extraAnnotations?(): Promise<readonly ('points' | 'outlines')[]>;
}

/** Options for reading samples in any format. */
export interface SampleReadOptions {
  /** The label type. Default: classes. */
  readonly labels?: LabelKind | undefined;
  /** The modality's file extensions and other rules for sample files. */
  readonly of: SampleFiles & Pick<Partial<Modality>, 'sizeOf'>;
  /** The column names that the job specifies. */
  readonly columns?: ColumnNames | undefined;
  /** Whether these columns may be missing, because the names were specified for another table. */
  readonly mayLackNamed?: boolean | undefined;
  /** The classes of an existing model, which decide how the label -1 and class codes are read. */
  readonly modelClasses?: readonly string[] | undefined;
  /** Whether an existing model takes text pairs. For a new model, this is inferred from the table. */
  readonly hasPairs?: boolean | undefined;
  /** Encoding of the text files that have no byte order mark. Default: UTF-8. */
  readonly encoding?: string | undefined;
  /** The model's end-of-text token, recognized in addition to the default one. */
  readonly endMark?: string | undefined;
  /** Name of the column or field that holds group ids. */
  readonly group?: string | undefined;
  /** If true, listed samples whose files are missing are skipped and reported. */
  readonly mayMiss?: boolean | undefined;
  /** If true, a table's incomplete rows are skipped and reported, even without `mayMiss`. */
  readonly mayLackValues?: boolean | undefined;
  /** If true, a table's split column is not read, so that it may have any value. */
  readonly ignoresSplits?: boolean | undefined;
  /** Stores samples extracted from a table or a large file. Without it, such samples refer to the containing file. */
  readonly written?: Pick<ExtractedSamples, 'add'> | undefined;
  /** Cache of video durations. Without it, each file is probed again. */
  readonly lengths?: Pick<DurationCache, 'of'> | undefined;
  /** Folder for cached indexes of large files. Without it, nothing is cached. */
  readonly cacheDirectory?: string | undefined;
  /** True for inference, where questions have no answers. */
  readonly isUnlabeled?: boolean;
  /** Receives the account of the input. */
  readonly ledger?: InputLedger | undefined;
}

/** The options that a format receives. */
export interface ReaderOptions extends SampleReadOptions {
  readonly ledger: InputLedger;
}
