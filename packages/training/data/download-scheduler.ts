// Decides which files are downloaded and which are evicted, within one byte budget. It performs no I/O itself.
//
// A file is downloaded once for all its readers, and is never evicted while it has any. Requested files start in order
// and before any read-ahead. When the budget is used up, downloads wait until readers release their files.

import { assumedBytes } from '@thaw/common/data/sample-file.ts';

export interface WantedFile {
  /** The same for all samples in the file. */
  readonly key: string;
  /** Undefined if the size is unknown before the download. */
  readonly bytes: number | undefined;
}

export interface DownloadedFile {
  readonly path: string;
  readonly bytes: number;
}

export interface DownloadStore<File> {
  /** A download that fails leaves nothing on the disk. */
  download(file: File): Promise<DownloadedFile>;
  /** Deletes a file before any later download writes to the disk. */
  remove(path: string): void;
}

export interface FileLease {
  readonly path: Promise<string>;
  /** Allows the file's eviction, or withdraws the request if the download has not started. Idempotent. */
  release(): void;
}

/**
 * Read-ahead is wasted if the trainer is lost, so it only hides the latency of requests. It covers this many files, more
 * if they are tiny, and fewer if they are huge.
 */
export const readAhead = { files: 16, bytesMin: 4 * 2 ** 20, bytesMax: 256 * 2 ** 20 } as const;
/** Every file counts as at least this size, which limits their number. */
const chargedBytesMin = 2 ** 16;
/** Number of files of unknown size that may start before any download has shown how large they are. */
const unmeasuredFilesMax = 4;

interface Entry<File> {
  readonly file: File;
  readonly readers: Set<{ resolve(path: string): void; reject(reason: unknown): void }>;
  /** The file's share of the budget, once the download has started. */
  chargedBytes: number;
  /** Null until the download has finished. */
  path: string | null;
}

export class DownloadScheduler<File extends WantedFile> {
  readonly #store: DownloadStore<File>;
  readonly #budgetBytes: number;
  /** Files that wait for room in the budget: the requested ones in order, then those to read ahead. */
  readonly #queued = new Map<string, Entry<File>>();
  /** Files that are downloading or on disk, least recently requested first. */
  readonly #started = new Map<string, Entry<File>>();
  /** The keys of the upcoming files, in the order of their first use. */
  #upcoming = new Set<string>();
  #usedBytes = 0;
  #largestBytes: number | null = null;

  constructor(store: DownloadStore<File>, budgetBytes: number) {
    this.#store = store;
    this.#budgetBytes = budgetBytes;
  }

  /** Returns a lease for each of `files`. `following` replaces the list of upcoming files. */
  request(files: readonly File[], following: readonly File[]): FileLease[] {
    this.#cancelReadAhead();
    const leases = files.map((file) => this.#lease(this.#entryOf(file)));
    const upcoming = new Map(following.map((file) => [file.key, file]));
    this.#upcoming = new Set(upcoming.keys());
    let [count, bytes] = [0, 0];
    for (const file of upcoming.values()) {
      if (bytes >= (count < readAhead.files ? readAhead.bytesMax : readAhead.bytesMin)) break;
      if (this.#entryOf(file).readers.size > 0) continue;
      count += 1;
      bytes += file.bytes ?? this.#largestBytes ?? assumedBytes;
    }
    this.#startQueued();
    return leases;
  }

  /** Queues a new file, or marks a started one as recently requested. */
  #entryOf(file: File): Entry<File> {
    const { key } = file;
    const known = this.#started.get(key) ?? this.#queued.get(key);
    const entry = known ?? { file, readers: new Set(), chargedBytes: 0, path: null };
    (this.#started.delete(key) ? this.#started : this.#queued).set(key, entry);
    return entry;
  }

  #lease(entry: Entry<File>): FileLease {
    let release = (): void => undefined;
    const path = new Promise<string>((resolve, reject) => {
      const reader = { resolve, reject };
      entry.readers.add(reader);
      if (entry.path !== null) resolve(entry.path);
      release = () => {
        if (!entry.readers.delete(reader) || entry.readers.size > 0) return;
        if (this.#queued.get(entry.file.key) === entry) this.#queued.delete(entry.file.key);
        this.#startQueued();
      };
    });
    return { path, release };
  }

  #startQueued(): void {
    for (const [key, entry] of this.#queued) {
      const expectedBytes = entry.file.bytes ?? this.#largestBytes ?? this.#budgetBytes / unmeasuredFilesMax;
      const bytes = Math.max(chargedBytesMin, expectedBytes);
      if (!this.#makeRoom(bytes, entry.readers.size > 0)) break;
      this.#queued.delete(key);
      this.#started.set(key, entry);
      this.#charge(entry, bytes);
      void this.#download(entry);
    }
  }

  async #download(entry: Entry<File>): Promise<void> {
    try {
      const { path, bytes } = await this.#store.download(entry.file);
      entry.path = path;
      this.#largestBytes = Math.max(this.#largestBytes ?? 0, bytes);
      this.#charge(entry, Math.max(chargedBytesMin, bytes));
      for (const { resolve } of entry.readers) resolve(path);
    } catch (thrown) {
      // Only the current readers get the error. A later request downloads the file again.
      this.#evict(entry);
      for (const { reject } of entry.readers) reject(thrown);
    }
    this.#startQueued();
  }

  /** Evicts files until `bytes` fit. Returns false if the download must wait. */
  #makeRoom(bytes: number, isRequested: boolean): boolean {
    const fits = (): boolean => this.#usedBytes + bytes <= this.#budgetBytes;
    let isAnyBusy = false;
    for (const [key, entry] of this.#started) {
      if (fits()) return true;
      if (entry.path === null || entry.readers.size > 0) isAnyBusy = true;
      else if (!this.#upcoming.has(key)) this.#evict(entry);
    }
    if (fits() || isAnyBusy || !isRequested) return fits();
    // Waiting would free nothing, so the upcoming files that are needed last make room.
    this.#cancelReadAhead();
    for (const key of [...this.#upcoming].reverse()) {
      const entry = this.#started.get(key);
      if (entry && !fits()) this.#evict(entry);
    }
    return true;
  }

  #cancelReadAhead(): void {
    for (const [key, { readers }] of this.#queued) if (readers.size === 0) this.#queued.delete(key);
  }

  #evict(entry: Entry<File>): void {
    this.#started.delete(entry.file.key);
    this.#charge(entry, 0);
    if (entry.path !== null) this.#store.remove(entry.path);
  }

  #charge(entry: Entry<File>, bytes: number): void {
    this.#usedBytes += bytes - entry.chargedBytes;
    entry.chargedBytes = bytes;
  }
}
