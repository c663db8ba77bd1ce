// A sample that a command was given, and access to its bytes.

import type { TimeRange } from '@thaw/common/data/manifest.ts';
import { type FileRange, readSampleFile } from '@thaw/common/data/sample-file.ts';
import type { SampleInput, SampleLocation } from '../process/messages.ts';

/** The argument for stdin, also used as the name of the sample read from it. */
export const fromStdin = '-';

export interface NamedFile extends SampleLocation {
  /** The sample's name as the user would write it, or its id in a table. */
  readonly name: string;
  /** The part of a video that a table selects. */
  readonly timeRange?: TimeRange | undefined;
}

export interface SampleAccess {
  /** Calls `work` with the sample's location on this machine. Throws SampleUnavailable for the fault of one object. */
  withLocal<T>(sample: SampleLocation, work: (local: SampleLocation) => Promise<T>): Promise<T>;
}

/** Access for callers that have no samples in a bucket. */
export const localAccess: SampleAccess = { withLocal: (sample, work) => work(sample) };

export function sampleBytes(sample: SampleLocation, access = localAccess): Promise<Buffer> {
  return access.withLocal(sample, ({ file, piece }) =>
    readSampleFile({ file, content: undefined, bytes: undefined, ...piece }),
  );
}

export function fileOrRange({ file, piece }: SampleLocation): string | FileRange {
  return piece ? { file, ...piece } : file;
}

/** The form in which the inference process receives a sample. */
export function sampleInputOf(sample: Omit<NamedFile, 'name'>): SampleInput {
  const { timeRange } = sample;
  return timeRange ? { video: fileOrRange(sample), timeRange } : fileOrRange(sample);
}
