// The interactive terminal view: history above and a live block below, both on stderr. The summary of a successful run
// goes to stdout. Lines are buffered until the next frame, which limits terminal writes to ten per second.

import { plainText, wrapText } from '@thaw/terminal/display-width.ts';
import { type Line, line, paint, span } from '@thaw/terminal/styled-line.ts';
import { supportsColor } from '@thaw/terminal/view-mode.ts';
import { writeText } from '@thaw/terminal/write-text.ts';
import { writeEnding } from './ending.ts';
import { foldUpdate } from './fold-update.ts';
import { historyLines } from './history.ts';
import { createLiveArea } from './live-area.ts';
import { liveBlock } from './live-block.ts';
import { pageLines } from './live-page-link.ts';
import type { RunView, ViewOptions } from './run-view.ts';
import { guardTerminal } from './terminal-guard.ts';
import { elapsedSeconds, initialViewState } from './view-state.ts';

const frameMilliseconds = 100;
const columnsDefault = 80;
/** How many lines may wait for a frame; more are printed at once. */
const waitingLinesMax = 1000;

export function everyFrame(frame: () => void): () => void {
  const timer = setInterval(frame, frameMilliseconds).unref();
  return () => clearInterval(timer);
}

export function createLiveView({ stdout, stderr, clock, frames }: ViewOptions): RunView {
  const area = createLiveArea(stderr);
  const color = supportsColor(stderr);
  let state = initialViewState({ monotonic: clock.monotonic(), wall: clock.wall() });
  let waiting: Line[] = [];
  let ended = false;

  /** The last column stays empty, because writing to it leaves the cursor in a pending-wrap state. */
  const width = (): number => (stderr.columns || columnsDefault) - 1;
  const draw = (): void => {
    const text = (spans: Line): string => paint(spans, color);
    area.draw(waiting.map(text), liveBlock(state, width(), clock.monotonic()).map(text));
    waiting = [];
  };
  const print = (lines: readonly Line[]): void => {
    waiting.push(...lines);
    if (waiting.length > waitingLinesMax) draw();
  };
  /** Restores the terminal. Buffered lines are printed first, so that no exit path loses them. */
  const release = (): void => {
    if (waiting.length > 0) draw();
    area.clear();
  };
  const stopFrames = frames(draw);
  const removeGuard = guardTerminal({ release, resume: draw });
  stderr.on('resize', draw);

  return {
    starting(activity) {
      state = { ...state, starting: activity, status: null };
    },
    // The terminal wraps these lines itself, so that they can be copied in one piece.
    page: (link) => print(pageLines(link).map((text) => line(text))),
    update(update) {
      const folded = foldUpdate(state, update);
      state = folded.state;
      print(folded.history.filter(({ minor }) => !minor).flatMap((entry) => historyLines(entry, width())));
    },
    warn(message) {
      if (ended) writeText(stderr, `warning: ${message}\n`);
      else print(warningLines(message, width()));
    },
    stopping(how) {
      state = { ...state, stopping: how };
    },
    end(ending) {
      if (ended) return;
      ended = true;
      stopFrames();
      stderr.off('resize', draw);
      release();
      removeGuard();
      writeEnding(ending, { stdout, stderr }, elapsedSeconds(state, clock.monotonic()));
    },
  };
}

function warningLines(message: string, width: number): Line[] {
  return `warning: ${message}`
    .split('\n')
    .flatMap((text) => wrapText(plainText(text), width).map((part) => [span(part, 'warning')]));
}
