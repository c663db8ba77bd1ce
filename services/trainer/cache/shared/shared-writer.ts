// Buffers rows for the shared cache, and writes them once they fill a file or have waited for a minute.

import type { Logger } from '@thaw/common/system/logger.ts';
import type { PackedRow } from '../disk/pack-file.ts';
import type { Level } from '../level.ts';
import { type SharedFile, sharedFile } from './shared-file.ts';
import type { SharedFiles } from './shared-files.ts';

export interface SharedWriterOptions {
  readonly files: SharedFiles;
  readonly log: Pick<Logger, 'warn'>;
  readonly now: () => Date;
  /** Maximum bytes of buffered rows, over all levels. */
  readonly waitingBytesMax?: number;
  /** Called after a file has been written. */
  readonly written: (level: Level, file: SharedFile) => void;
}

export interface SharedWriter {
  /** Whether rows are accepted; false after a write has failed. */
  readonly isOpen: boolean;
  readonly bytesWritten: number;
  /** Returns a buffered row; undefined if it was never added or has already been written. */
  rowOf(level: Level, sample: string): Uint8Array | undefined;
  /** Copies rows, to write them with the next file. */
  add(level: Level, rows: readonly PackedRow[]): void;
  /** Flushes all buffered rows. Resolves when the writes have succeeded or failed. */
  publish(): Promise<void>;
  /** Applies backpressure: waits while too many writes are in flight. */
  throttle(): Promise<void>;
}

const waitingBytesDefault = 64 * 2 ** 20;
/** Maximum time that rows are buffered. Buffered rows are lost if the trainer is killed. */
const waitingMillisecondsMax = 60_000;
/** Maximum number of files in flight before throttle() waits for slow storage. */
const writingMax = 2;

interface Rows {
  readonly level: Level;
  readonly bySample: Map<string, PackedRow>;
}

export function sharedWriter(options: SharedWriterOptions): SharedWriter {
  const { files, log, now, waitingBytesMax = waitingBytesDefault } = options;
  const waiting = new Map<string, Rows>();
  const inFlight = new Map<Rows, Promise<void>>();
  let isOpen = true;
  let waitingBytes = 0;
  let waitingSince = 0;
  let bytesWritten = 0;

  const write = async ({ level, bySample }: Rows): Promise<void> => {
    try {
      const file = sharedFile(level, [...bySample.values()]);
      const { length } = file.bytes;
      await files.write(level, file);
      bytesWritten += length;
      options.written(level, file);
    } catch (thrown) {
      const reason = thrown instanceof Error ? thrown.message : String(thrown);
      const location = files.displayName;
      if (isOpen) log.warn({ location }, `stopped writing to the shared feature cache: ${reason}; the job continues`);
      isOpen = false;
    }
  };
  const writeAll = (): void => {
    for (const rows of waiting.values()) {
      const written = write(rows).finally(() => inFlight.delete(rows));
      inFlight.set(rows, written);
    }
    waiting.clear();
    waitingBytes = 0;
  };

  return {
    get isOpen() {
      return isOpen;
    },
    get bytesWritten() {
      return bytesWritten;
    },
    rowOf({ key }, sample) {
      const found = waiting.get(key)?.bySample.get(sample);
      if (found || inFlight.size === 0) return found?.row;
      const beingWritten = [...inFlight.keys()].find(
        ({ level, bySample }) => level.key === key && bySample.has(sample),
      );
      return beingWritten?.bySample.get(sample)?.row;
    },
    add(level, rows) {
      if (rows.length === 0) return;
      const levelQueue = waiting.get(level.key) ?? { level, bySample: new Map() };
      waiting.set(level.key, levelQueue);
      if (waitingBytes === 0) waitingSince = now().getTime();
      for (const { sample, row } of rows) levelQueue.bySample.set(sample, { sample, row: row.slice() });
      waitingBytes += rows.length * level.rowBytes;
      const isLate = now().getTime() - waitingSince >= waitingMillisecondsMax;
      if (isLate || waitingBytes >= waitingBytesMax) writeAll();
    },
    async publish() {
      writeAll();
      await Promise.all(inFlight.values());
    },
    async throttle() {
      while (inFlight.size > writingMax) await Promise.race(inFlight.values());
    },
  };
}
