// A block at the bottom of the terminal that is redrawn in place, with scrolling lines above it. Between draws, the
// hidden cursor rests on the block's first cell. When a resize reflows the terminal, the cursor moves with that cell,
// so the next draw needs no knowledge of the old width. Line wrapping is off while drawing, so the block takes no extra
// rows if the terminal has just become narrower.

export interface AreaOutput {
  write(text: string): unknown;
  readonly rows?: number;
}

export interface LiveArea {
  /**
   * Prints `above`, then shows `block` below it; lines must be narrower than the terminal. One write, or none if
   * nothing changed.
   */
  draw(above: readonly string[], block: readonly string[]): void;
  /** Removes the block and shows the cursor at the block's first cell. */
  clear(): void;
}

const hideCursor = '\x1b[?25l';
const showCursor = '\x1b[?25h';
const clearLine = '\x1b[K';
const clearBelow = '\x1b[J';
const wrapOff = '\x1b[?7l';
const wrapOn = '\x1b[?7h';
const rowsDefault = 24;

export function createLiveArea(output: AreaOutput): LiveArea {
  let shown: readonly string[] | null = null;
  return {
    draw(above, block) {
      // The cursor has to come back to the block's first line, which must not scroll away.
      const fitting = block.slice(0, Math.max(1, output.rows || rowsDefault));
      if (above.length === 0 && shown && sameLines(shown, fitting)) return;
      const history = above.map((text) => `${clearLine}${text}\r\n`).join('');
      const lines = fitting.map((text) => clearLine + text).join('\r\n');
      const up = fitting.length > 1 ? `\x1b[${fitting.length - 1}A` : '';
      output.write(`${shown ? '' : hideCursor}\r${history}${wrapOff}${lines}${clearBelow}${wrapOn}\r${up}`);
      shown = fitting;
    },
    clear() {
      if (shown) output.write(`\r${clearBelow}${showCursor}`);
      shown = null;
    },
  };
}

function sameLines(a: readonly string[], b: readonly string[]): boolean {
  return a.length === b.length && a.every((text, i) => text === b[i]);
}
