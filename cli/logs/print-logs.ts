// Prints log lines for people, or as JSON for programs.

import type { World } from '@thaw/terminal/command/world.ts';
import { type Line, type Style, span } from '@thaw/terminal/styled-line.ts';
import { writeLines, writeText } from '@thaw/terminal/write-text.ts';
import type { TimedLine } from './log-files.ts';
import type { Level } from './log-line.ts';

const processCells = 15;
const levelCells = 6;
const styles: Partial<Record<Level, Style>> = { warn: 'warning', error: 'bad', fatal: 'bad' };

export type Printer = (lines: readonly TimedLine[]) => void;

export function logPrinter(world: World, { json }: { readonly json: boolean }): Printer {
  return json ? jsonPrinter(world) : textPrinter(world);
}

function jsonPrinter({ stdout }: World): Printer {
  return (lines) =>
    void writeText(
      stdout,
      lines.map(({ at, ...line }) => `${JSON.stringify({ time: new Date(at), ...line })}\n`).join(''),
    );
}

/** Prints lines as text, with a date line whenever the day changes. */
function textPrinter({ stdout }: World): Printer {
  let day = '';
  return (lines) => {
    for (const line of lines) {
      const [date = '', time = ''] = new Date(line.at).toISOString().slice(0, -1).split('T');
      if (date !== day) writeLines(stdout, [[span(`${date} UTC`, 'dim')]]);
      day = date;
      writeLines(stdout, [lineText(time, line)]);
    }
  };
}

function lineText(time: string, { process, level, message }: TimedLine): Line {
  const style = styles[level] ?? 'plain';
  return [
    span(`${time} ${process.padEnd(processCells)} `, 'dim'),
    span(level.padEnd(levelCells), style),
    span(` ${message}`, style),
  ];
}
