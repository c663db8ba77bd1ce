// Reads a run's logs incrementally, complete lines only, including files created during the run. Lines are merged by
// time; a line without a timestamp follows the previous line of its file.

import { open, readdir } from 'node:fs/promises';
import path from 'node:path';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { type LogLine, readLogLine } from './log-line.ts';

export type TimedLine = LogLine & { readonly at: number };

export interface LogFiles {
  /** Returns the lines written since the last call. */
  read(): Promise<TimedLine[]>;
}

const extensions = ['.stderr.log', '.jsonl', '.log'] as const;

/** Opens the logs in a folder: those of the named process, or all if `process` is null. */
export function openLogFiles(folder: string, process: string | null): LogFiles {
  const offsets = new Map<string, number>();
  return {
    async read() {
      const lines: TimedLine[] = [];
      for (const { file, process: owner } of await logFiles(folder)) {
        if (process !== null && owner !== process) continue;
        const { text, bytes, modified } = await wholeLinesFrom(path.join(folder, file), offsets.get(file) ?? 0);
        offsets.set(file, (offsets.get(file) ?? 0) + bytes);
        lines.push(...timed(text, owner, modified));
      }
      return lines.sort((a, b) => a.at - b.at);
    },
  };
}

/** Names of the processes that have a log in the folder. */
export async function processesIn(folder: string): Promise<readonly string[]> {
  return [...new Set((await logFiles(folder)).map((file) => file.process))];
}

/**
 * Throws SourceNotFound, listing the available logs, if no process matching `wanted` has one. `where` is a suffix such
 * as ` in out/logs`.
 */
export function requireLog(processes: readonly string[], wanted: string, where = ''): void {
  if (processes.some((process) => matchesProcess(process, wanted))) return;
  const availableNames = processes.length > 0 ? processes.join(', ') : 'none';
  throw new ThawError('SourceNotFound', `found no log for ${wanted}${where}; available: ${availableNames}`);
}

/** Whether a process is the wanted one, or belongs to the wanted trial of a sweep: `3/trainer-0` to `3`. */
export function matchesProcess(process: string, wanted: string): boolean {
  return `${process}/`.startsWith(`${wanted}/`);
}

interface LogFile {
  readonly file: string;
  readonly process: string;
}

/** The log files in a folder; empty if there is no such folder. */
async function logFiles(folder: string): Promise<readonly LogFile[]> {
  const names = await readdir(folder).catch(() => []);
  return names.sort().flatMap((file) => {
    const extension = extensions.find((one) => file.endsWith(one));
    return extension ? [{ file, process: file.slice(0, -extension.length) }] : [];
  });
}

/** The complete lines of a log file after an offset, and their size in bytes. */
interface Tail {
  readonly text: string;
  readonly bytes: number;
  /** When the file was written last, milliseconds since 1970. */
  readonly modified: number;
}

async function wholeLinesFrom(file: string, offset: number): Promise<Tail> {
  const handle = await open(file, 'r');
  try {
    const { size, mtimeMs: modified } = await handle.stat();
    const buffer = Buffer.alloc(Math.max(0, size - offset));
    const { bytesRead } = await handle.read(buffer, 0, buffer.length, offset);
    const end = buffer.subarray(0, bytesRead).lastIndexOf('\n') + 1;
    return { text: buffer.toString('utf8', 0, end), bytes: end, modified };
  } finally {
    await handle.close();
  }
}

/** Adds timestamps to lines. A file without any timestamps uses its modification time. */
function timed(text: string, process: string, modified: number): TimedLine[] {
  const lines = text
    .split('\n')
    .slice(0, -1)
    .map((line) => readLogLine(line, process));
  let at = lines.find((line) => line.at !== null)?.at ?? modified;
  return lines.map((line) => {
    at = line.at ?? at;
    return { ...line, at };
  });
}
