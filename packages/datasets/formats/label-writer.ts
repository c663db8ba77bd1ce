// The interface for exporting predictions to annotation tools, so that users correct labels instead of starting from
// scratch. Each writer is next to its format's reader, and written labels round-trip through that reader.

import type { TimeRange } from '@thaw/common/data/manifest.ts';
import { invariant } from '@thaw/common/errors/thaw-error.ts';
import type { SampleSize } from '@thaw/common/labels/affine.ts';
import type { ColumnNames } from '@thaw/job/resolved-job.ts';
import type { SuggestedLabel, Suggestion } from '@thaw/tasks/objectives/suggestion.ts';

type Kind = SuggestedLabel['kind'];

export interface LabelWriter {
  /** The value of `--as`, such as `coco`. */
  readonly name: string;
  /** The label type that the writer supports. */
  readonly of: Kind;
  /** Extension of the single output file, such as `.csv`; absent if the output is a folder. */
  readonly extension?: string;
  /** Set if the writer supports only text samples. */
  readonly isForTexts?: true;
  /**
   * Returns the path in the output folder to copy the sample's file to. Absent if the output refers to the original
   * files or contains the samples inline.
   */
  readonly copyTo?: (sample: SuggestedSample) => string;
  /** Writes the samples in their order. */
  write(samples: readonly SuggestedSample[], known: ModelLabelInfo): Iterable<WrittenFile>;
}

export interface ModelLabelInfo {
  /** Name of the job that trained the model. */
  readonly model: string;
  /** The model's classes. */
  readonly classes: readonly string[];
  /** Column names of the training data; absent if it used the default names. */
  readonly columns?: ColumnNames | undefined;
}

export interface SuggestedSample extends Suggestion {
  /**
   * The file's `/`-separated path: relative to the samples' common folder if files are copied, and otherwise relative
   * to the output folder. Names are unique within a folder even without their extensions.
   */
  readonly name: string;
  /** Image size after EXIF rotation. */
  readonly size?: SampleSize | undefined;
  /** The content of a text or text pair sample. */
  readonly texts?: readonly [text: string, pair?: string] | undefined;
  /** The part of a video that the label refers to. Only the CSV format stores it. */
  readonly timeRange?: TimeRange | undefined;
}

export interface WrittenFile {
  /** The `/`-separated path in the output folder. For a single-file writer, the user can choose another name. */
  readonly path: string;
  readonly content: string | Uint8Array | Promise<Uint8Array>;
}

/** Returns a sample's label, asserting that it has the writer's label type. */
export function labelOf<K extends Kind>({ label }: Suggestion, kind: K): Extract<SuggestedLabel, { readonly kind: K }> {
  invariant(label.kind === kind, `a writer of ${kind} was given a ${label.kind}`);
  return label as Extract<SuggestedLabel, { readonly kind: K }>;
}
