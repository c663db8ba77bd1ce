// Parses the steps that trainers log with THAW_LOG_LEVEL=debug, including when each step first completed.

import { open, readdir } from 'node:fs/promises';
import path from 'node:path';

/** A step that one trainer has logged. */
export interface LoggedStep {
  readonly trainer: string;
  readonly pid: number;
  readonly step: number;
  /** Milliseconds since 1970: when it was applied. */
  readonly at: number;
  readonly seconds: number;
}

export type Step = Pick<LoggedStep, 'step' | 'at' | 'seconds'>;

export interface StepLog {
  /** Reads the newly written lines. */
  read(): Promise<void>;
  /** The latest step, or 0 before the first. */
  readonly newest: number;
  /** Each step once, in order, from the trainer that finished it first. */
  first(): readonly Step[];
  /** All steps so far, in the order of each trainer's own log. */
  readonly lines: readonly LoggedStep[];
}

/** `folder`: OUT/logs. */
export function stepLog(folder: string): StepLog {
  const files = new Map<string, { at: number; rest: string }>();
  const lines: LoggedStep[] = [];
  const first = new Map<number, LoggedStep>();
  let newest = 0;

  const readFile = async (name: string): Promise<void> => {
    const known = files.get(name) ?? { at: 0, rest: '' };
    const file = await open(path.join(folder, name));
    try {
      const { size } = await file.stat();
      const bytes = Buffer.alloc(Math.max(0, size - known.at));
      await file.read(bytes, 0, bytes.length, known.at);
      const whole = (known.rest + bytes.toString('utf8')).split('\n');
      files.set(name, { at: known.at + bytes.length, rest: whole.pop() ?? '' });
      for (const line of whole) if (line.endsWith('"msg":"step"}')) noteUnlessTorn(line);
    } finally {
      await file.close();
    }
  };
  /** Records a line, unless a full disk left only part of it. */
  const noteUnlessTorn = (text: string): void => {
    try {
      note(JSON.parse(text) as Line);
    } catch (thrown) {
      if (!(thrown instanceof SyntaxError)) throw thrown;
    }
  };
  const note = ({ name: trainer, pid, step, time, seconds }: Line): void => {
    const line: LoggedStep = { trainer, pid, step, at: Date.parse(time), seconds };
    lines.push(line);
    newest = Math.max(newest, step);
    if (line.at < (first.get(step)?.at ?? Number.POSITIVE_INFINITY)) first.set(step, line);
  };
  return {
    async read() {
      const names = await readdir(folder).catch(() => []);
      for (const name of names) if (/^trainer-\d+\.jsonl$/.test(name)) await readFile(name);
    },
    get newest() {
      return newest;
    },
    first: () => [...first.values()].sort((a, b) => a.step - b.step),
    lines,
  };
}

interface Line {
  readonly name: string;
  readonly pid: number;
  readonly step: number;
  readonly time: string;
  readonly seconds: number;
}
