// JSON-lines logging with pino, to OUT/logs/NAME.jsonl or stderr. Writes are synchronous, so the last lines survive a
// crash. That is cheap, because processes log state transitions, and individual steps only on request.

import { destination, type Logger, pino } from 'pino';
import { ThawError } from '../errors/thaw-error.ts';

export type { Logger };

export const logLevels = ['debug', 'info', 'warn', 'error'] as const;
export type LogLevel = (typeof logLevels)[number];

export interface LoggerOptions {
  /** Name of the process in the run: coordinator, trainer-0, … */
  readonly name: string;
  /** File that lines are appended to; its folder is made. Default: stderr. */
  readonly file?: string | undefined;
  /** A second file that receives every line, in case the first destination is lost. */
  readonly copy?: string | undefined;
  /** The lowest level that is logged; default: info. */
  readonly level?: LogLevel | 'silent' | undefined;
}

/** Reads THAW_LOG_LEVEL; undefined where it is not set. Throws SettingInvalid. */
export function logLevelOf(text: string | undefined): LogLevel | undefined {
  const level = logLevels.find((one) => one === text);
  if (level || !text) return level;
  throw new ThawError('SettingInvalid', `THAW_LOG_LEVEL: found "${text}"; expected one of ${logLevels.join(', ')}`);
}

export function createLogger({ name, file, copy, level = 'info' }: LoggerOptions): Logger {
  const stderr = 2;
  const first = openStream(name, file ?? stderr);
  const stream = copy === undefined ? first : both(first, openStream(name, copy));
  return pino({ name, level, base: { name, pid: process.pid }, timestamp: pino.stdTimeFunctions.isoTime }, stream);
}

type Stream = ReturnType<typeof destination>;

function openStream(name: string, dest: string | number): Stream {
  const stream = destination({ dest, mkdir: true, sync: true });
  stream.once('error', ({ message }: Error) => process.stderr.write(`cannot write the log of ${name}: ${message}\n`));
  // A full disk costs log lines, never the run.
  stream.on('error', () => undefined);
  return stream;
}

function both(...streams: readonly Stream[]): { write(line: string): void } {
  return {
    write(line) {
      for (const stream of streams) stream.write(line);
    },
  };
}
