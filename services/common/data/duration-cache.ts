// Caches video durations by file content, so each file is probed once across all splits, views, runs and jobs.
// Truncated lines are ignored.

import path from 'node:path';
import { LineCache } from './line-cache.ts';

/** The folder under the cache directory. */
export const durationFolder = 'lengths';
/** Change the name when the format or the way of measuring durations changes. */
const fileName = 'seconds-1';
/** Each line has a SHA-256 prefix and the duration, or `unsaid` if the file declares none. */
const line = /^([0-9a-f]{32}) (?:(\d+(?:\.\d+)?) s|unsaid)$/;

export class DurationCache {
  readonly cacheDirectory: string;
  readonly #lines: LineCache;
  #known: Promise<Map<string, FileSeconds | Promise<FileSeconds>>> | null = null;

  constructor(cacheDirectory: string) {
    this.cacheDirectory = cacheDirectory;
    this.#lines = new LineCache(path.join(cacheDirectory, durationFolder, fileName));
  }

  /** A file's duration. `content` identifies its bytes, if known. `probe` probes the file and never throws. */
  async of(content: string | undefined, probe: () => Promise<FileSeconds>): Promise<FileSeconds> {
    if (content === undefined) return probe();
    this.#known ??= readDurations(this.#lines);
    const known = await this.#known;
    const found = known.get(content);
    if (found !== undefined) return found;
    const probing = probe();
    known.set(content, probing);
    const seconds = await probing;
    if (seconds === 'unreadable') {
      // It may be readable the next time.
      known.delete(content);
    } else {
      void this.#lines.add(`${content} ${seconds === 'unsaid' ? seconds : `${seconds} s`}`);
    }
    return seconds;
  }
}

async function readDurations(lines: LineCache): Promise<Map<string, FileSeconds | Promise<FileSeconds>>> {
  return new Map(
    (await lines.read()).flatMap((one): [string, FileSeconds][] => {
      const [, content, seconds] = line.exec(one) ?? [];
      return content === undefined ? [] : [[content, seconds === undefined ? 'unsaid' : Number(seconds)]];
    }),
  );
}

/** A file's duration in seconds; `unsaid` if the header has no duration, `unreadable` if there is no valid header. */
export type FileSeconds = number | 'unsaid' | 'unreadable';
