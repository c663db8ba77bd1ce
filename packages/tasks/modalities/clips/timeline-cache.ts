// Keeps the timelines of recently used videos in memory, because each costs a pass over its file.

import { stat } from 'node:fs/promises';
import type { DecodingShell } from '../ffmpeg/decoding-shell.ts';
import type { DecodingShells } from '../ffmpeg/decoding-shells.ts';
import type { Content } from '../modality.ts';
import { contentKey } from '../read-content.ts';
import { scanPackets } from './packet-scan.ts';
import { isSeekable, type Timeline, timelineOf } from './timeline.ts';

/** About 64 MB, or four hours of video. The latest timeline is kept whatever its size. */
const packetsMax = 400_000;
const seekableFilesMax = 100_000;

interface Entry {
  readonly timeline: Promise<Timeline>;
  packets: number;
}

export class TimelineCache {
  readonly #shells: DecodingShells;
  /** In order of use, the least recent first. */
  readonly #ofFiles = new Map<string, Entry>();
  readonly #ofBuffers = new WeakMap<Uint8Array, Map<string, Entry>>();
  /** The files that need no timeline unless they are damaged. This outlasts their timelines. */
  readonly #seekable = new Set<string>();

  constructor(shells: DecodingShells) {
    this.#shells = shells;
  }

  /**
   * Returns the timeline of a video stream. A caller that holds a shell passes it, with the video as its input. Throws
   * BadSample if the file has no video.
   */
  async of(video: Content, stream = 0, ownShell?: DecodingShell): Promise<Timeline> {
    const [entries, key] = [this.#entriesOf(video), `${stream} ${await versionOf(video)}`];
    const known = entries.get(key);
    if (known) {
      entries.delete(key);
      entries.set(key, known);
      return known.timeline;
    }
    // A scan is shared only once it has a shell. Otherwise the holders of all shells could be waiting for it.
    const scanWith = (shell: DecodingShell): Promise<Timeline> => {
      const scan = async (): Promise<Timeline> => {
        if (!ownShell) await shell.setInputs(video);
        return timelineOf(await scanPackets(shell, stream));
      };
      return entries.get(key)?.timeline ?? remember(entries, key, scan());
    };
    return ownShell ? scanWith(ownShell) : this.#shells.use(scanWith);
  }

  /** Returns whether ffmpeg finds a time in the video by its own timestamps. Throws BadSample. */
  async isSeekable(video: Content): Promise<boolean> {
    const version = await versionOf(video);
    if (this.#seekable.has(version)) return true;
    const found = isSeekable(await this.of(video));
    if (this.#seekable.size >= seekableFilesMax) this.#seekable.clear();
    if (found && !(video instanceof Uint8Array)) this.#seekable.add(version);
    return found;
  }

  #entriesOf(video: Content): Map<string, Entry> {
    if (!(video instanceof Uint8Array)) return this.#ofFiles;
    const entries = this.#ofBuffers.get(video) ?? new Map<string, Entry>();
    this.#ofBuffers.set(video, entries);
    return entries;
  }
}

/** Identifies a file's current content. A recording may still be growing. */
async function versionOf(video: Content): Promise<string> {
  if (video instanceof Uint8Array) return '';
  const found = await stat(typeof video === 'string' ? video : video.file).catch(() => null);
  return `${contentKey(video)} ${found?.ino} ${found?.size} ${found?.mtimeMs}`;
}

async function remember(entries: Map<string, Entry>, key: string, timeline: Promise<Timeline>): Promise<Timeline> {
  const entry = { timeline, packets: 0 };
  entries.set(key, entry);
  const found = await timeline.catch((thrown: unknown) => {
    entries.delete(key);
    throw thrown;
  });
  entry.packets = found.packets.length;
  let total = 0;
  for (const [other, { packets }] of [...entries].reverse()) {
    total += packets;
    if (total > packetsMax && other !== key) entries.delete(other);
  }
  return found;
}
