// An in-memory terminal stream of a given size, which renders its output on a TerminalScreen.

import { EventEmitter } from 'node:events';
import { TerminalScreen } from './terminal-screen.ts';

export interface FakeTerminal {
  readonly stream: NodeJS.WriteStream;
  readonly screen: TerminalScreen;
  /** Every write, unchanged. */
  readonly writes: readonly string[];
  /** Reports a new width to the program, without reflowing the screen. */
  resize(columns: number): void;
}

export function fakeTerminal(options: {
  columns: number;
  rows: number;
  colours?: boolean;
  isTTY?: boolean;
}): FakeTerminal {
  const { columns, rows, colours = false, isTTY = true } = options;
  const screen = new TerminalScreen({ columns, rows });
  const writes: string[] = [];
  const emitter = Object.assign(new EventEmitter(), {
    isTTY,
    columns,
    rows,
    hasColors: () => colours,
    write: (text: string): boolean => {
      writes.push(text);
      // A terminal driver converts LF to CRLF.
      return screen.write(text.replaceAll(/\r?\n/g, '\r\n'));
    },
  });
  const resize = (width: number): void => {
    emitter.columns = width;
    emitter.emit('resize');
  };
  return { stream: emitter as unknown as NodeJS.WriteStream, screen, writes, resize };
}
