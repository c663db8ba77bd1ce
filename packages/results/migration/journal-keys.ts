// Describes the keys under which release 0.5.0 saved inference results in its journals.

interface JournalSample {
  readonly file: string;
  /** Whether the sample is a file of its own, instead of a member of a tar shard or piped input. */
  readonly isWholeFile: boolean;
}

/** Release 0.5.0 had its build in the keys, in place of the versions that determine a result. */
export const journalBuild = '0.5.0+18979d79ce';

/** The versions under which that release's results are still right, and for which samples. */
const unchangedResults: Readonly<Record<string, (sample: JournalSample) => boolean>> = {
  'results 1, numerics 2, pictures 2': () => true,
  'results 1, numerics 2, texts 1': () => true,
  // Clips of AVI files could be gray. A member of a tar shard or a piped video may be one.
  'results 1, numerics 2, clips 4': ({ file, isWholeFile }) => isWholeFile && !/\.(avi|divx)$/i.test(file),
};

/** Whether a sample's result under `journalBuild` equals its result under `version`. */
export function isResultUnchanged(version: string, sample: JournalSample): boolean {
  return unchangedResults[version]?.(sample) ?? false;
}
