// What a format of data is to the rest of Thaw: one object that finds its own files at a place, and reads them.
// formats.ts lists all of them.

import type { EarlierRules } from '@thaw/common/data/earlier-rules.ts';
import type { KeptLengths } from '@thaw/common/data/kept-lengths.ts';
import type { ColumnNames } from '@thaw/common/job/resolved-job.ts';
import type { Modality, SampleFiles } from '@thaw/common/modalities/modality.ts';
import type { Objective } from '@thaw/common/objectives/objective.ts';
import type { Listed } from '../sample-list.ts';
import type { WrittenSamples } from '../written-samples.ts';
import type { LabelWriter } from './label-writer.ts';
import type { ListedPlace } from './listed-place.ts';

export interface SampleFormat {
  /** What people call it, as words that follow "expected": "YOLO", "a folder for each class". */
  readonly title: string;
  /**
   * Looks for data of this format by the files at a place, and opens only a few of them; null where there is none.
   * Throws SourceNotFound or DataInvalid where there is some that lacks something.
   */
  find(place: ListedPlace, wishes: SampleWishes): Promise<FoundData | null>;
  /**
   * Whether the first object of a list is of this format. Formats have it that are told from others by nothing else,
   * where nobody has said what is learned.
   */
  begins?(object: Readonly<Record<string, unknown>>): boolean;
  /** What writes labels in this format, for annotation tools; absent where no tool takes them. */
  readonly writers?: readonly LabelWriter[];
}

export interface FoundData {
  /** Lists the samples with their labels. Throws SourceNotFound or DataInvalid. */
  read(): Promise<Listed>;
  /** Absolute paths of all files that another machine needs to read the same. Throws what `read` throws. */
  files(): Promise<Iterable<string>>;
  /** What objects have beside their boxes, as far as the first pictures tell; absent for other data. */
  besideBoxes?(): Promise<readonly ('points' | 'outlines')[]>;
}

/** What is wanted of the samples, whatever their format. */
export interface SampleWishes {
  /** What is to be learned of them; classes by default. */
  readonly labels?: Objective['labels'] | undefined;
  /** Extensions and other rules for the files of samples. */
  readonly of: SampleFiles & Pick<Partial<Modality>, 'sizeOf'>;
  /** Names of a list's columns, as the job gives them. */
  readonly columns?: ColumnNames | undefined;
  /** Whether a list may lack these columns, because the names are those of another list. */
  readonly mayLackNamed?: boolean | undefined;
  /**
   * Whether samples are two texts that are judged together, for a model that is there; a list tells it for a new one.
   */
  readonly hasPairs?: boolean | undefined;
  /** Encoding of lists that are not Unicode. */
  readonly encoding?: string | undefined;
  /** The mark that ends a text for the job's network, beside the usual one. */
  readonly endMark?: string | undefined;
  /** Name of the column or field that holds group ids. */
  readonly group?: string | undefined;
  /** When true, listed samples whose files are missing are left out and reported. */
  readonly mayMiss?: boolean | undefined;
  /** The rules by which a run was begun that is resumed; absent for today's. */
  readonly dataRules?: EarlierRules | undefined;
  /** Takes samples that stand in a list or in one large file; without it, that is their file. */
  readonly written?: Pick<WrittenSamples, 'add'> | undefined;
  /** Keeps how many seconds files last; without it, each file is asked again. */
  readonly lengths?: Pick<KeptLengths, 'of'> | undefined;
  /** Folder in which what was found in large files is kept; without it, nothing is. */
  readonly cacheDirectory?: string | undefined;
  /** True for questions whose answers are not known. */
  readonly isAsked?: boolean;
}
