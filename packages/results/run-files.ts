// Reads the files in which a run records its state and outcome.

import { readFile } from 'node:fs/promises';
import { storageFailed } from '@thaw/common/errors/storage-failed.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { newEvents } from './job-event.ts';
import type { Report } from './report.ts';
import { resultFiles } from './result-files.ts';
import { type RunSummary, summarize } from './run-summary.ts';

/** Returns null if the file does not exist. Throws StorageFailed. */
export function readOptional(file: string, doing: string): Promise<string | null> {
  return readFile(file, 'utf8').catch((thrown: NodeJS.ErrnoException) => {
    if (thrown.code === 'ENOENT' || thrown.code === 'ENOTDIR') return null;
    throw storageFailed(thrown, file, doing);
  });
}

/**
 * Reads a JSON file that has a `version`; null if it does not exist. `migrate` converts one of a lower version. Throws
 * StorageFailed or VersionUnknown.
 */
export async function readRecord<T>(
  file: string,
  version: number,
  doing: string,
  migrate?: (stored: object) => Promise<object>,
): Promise<T | null> {
  const text = await readOptional(file, doing);
  if (text === null) return null;
  const record = JSON.parse(text) as T & { readonly version: number };
  if (record.version === version) return record;
  if (migrate && record.version < version) return { ...(await migrate(record)), version } as T;
  throw new ThawError('VersionUnknown', `${file} has version ${record.version}; this Thaw supports version ${version}`);
}

export async function readReport(out: string): Promise<Report> {
  return JSON.parse(await readFile(resultFiles(out).report, 'utf8')) as Report;
}

/** The lines of an event log, without a last one that is only partly written. */
export async function readEventLines(file: string): Promise<string[]> {
  return completeLines(await readFile(file, 'utf8').catch(() => ''));
}

/** The summary of an event log, which may be missing. Throws StorageFailed or ProtocolViolation. */
export async function readRunSummary(file: string): Promise<RunSummary> {
  const lines = completeLines((await readOptional(file, 'reading the event log')) ?? '');
  return summarize(newEvents(lines, 0).map(({ event }) => event));
}

function completeLines(text: string): string[] {
  return text.split('\n').slice(0, -1);
}
