// Caches video durations by file content, so each file is probed once across all splits, views, runs and jobs.

import path from 'node:path';
import { KeyedFile } from './keyed-file.ts';

/** The folder under the cache directory. */
export const durationFolder = 'lengths';
/** Change the name when the format or the way of measuring durations changes. */
const fileName = 'seconds-3';

/** A file's duration in seconds; `unreadable` if it is not a video of at least two frames. */
export type FileSeconds = number | 'unreadable';

export class DurationCache {
  readonly cacheDirectory: string;
  readonly #durations: KeyedFile<FileSeconds>;
  readonly #probing = new Map<string, Promise<FileSeconds>>();

  constructor(cacheDirectory: string) {
    this.cacheDirectory = cacheDirectory;
    this.#durations = new KeyedFile(path.join(cacheDirectory, durationFolder, fileName));
  }

  /** A file's duration. `content` identifies its bytes, if known. `probe` probes the file and never throws. */
  async of(content: string | undefined, probe: () => Promise<FileSeconds>): Promise<FileSeconds> {
    if (content === undefined) return probe();
    const known = this.#durations.get(content) ?? this.#probing.get(content);
    if (known !== undefined) return known;
    const probing = probe();
    this.#probing.set(content, probing);
    const seconds = await probing;
    this.#probing.delete(content);
    // An unreadable file may be readable the next time.
    if (seconds !== 'unreadable') this.#durations.set(content, seconds);
    return seconds;
  }
}
