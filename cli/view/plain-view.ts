// The non-interactive view: one line per event on stderr, without escape codes, and a progress line after ten seconds
// without output. The summary of a successful run goes to stdout.

import { isTerminalPhase } from '@thaw/results/phase.ts';
import { type Line, line, paint } from '@thaw/terminal/styled-line.ts';
import { writeEnding } from './ending.ts';
import { foldUpdate } from './fold-update.ts';
import { historyLines } from './history.ts';
import { pageLines } from './live-page-link.ts';
import { progressText } from './progress-text.ts';
import type { RunView, ViewOptions } from './run-view.ts';
import { elapsedSeconds, initialViewState } from './view-state.ts';

const progressMilliseconds = 10_000;

export function createPlainView({ stdout, stderr, clock, frames }: ViewOptions): RunView {
  let state = initialViewState({ monotonic: clock.monotonic(), wall: clock.wall() });
  let writtenAt = clock.monotonic();
  let ended = false;

  const print = (lines: readonly Line[]): void => {
    if (lines.length === 0) return;
    stderr.write(lines.map((spans) => `${paint(spans, false)}\n`).join(''));
    writtenAt = clock.monotonic();
  };
  const timestamped = (text: string): Line[] => {
    const seconds = elapsedSeconds(state, clock.monotonic());
    const content = { kind: 'line', variants: [line(text)] } as const;
    return historyLines({ seconds, minor: false, content }, Number.POSITIVE_INFINITY);
  };

  const printProgress = (): void => {
    const { status } = state;
    const silent = clock.monotonic() - writtenAt >= progressMilliseconds;
    if (status && silent && state.stopping === null && !isTerminalPhase(status.state))
      print(timestamped(progressText(status)));
  };
  const stopFrames = frames(printProgress);

  return {
    starting(activity) {
      state = { ...state, status: null };
      print(timestamped(activity));
    },
    page: (link) => print(pageLines(link).flatMap(timestamped)),
    update(update) {
      const folded = foldUpdate(state, update);
      state = folded.state;
      print(folded.history.flatMap((entry) => historyLines(entry, Number.POSITIVE_INFINITY)));
      printProgress();
    },
    warn: (message) => print(message.split('\n').map((text, i) => line(i === 0 ? `warning: ${text}` : text))),
    stopping(how) {
      state = { ...state, stopping: how };
      print(timestamped(how));
    },
    end(ending) {
      if (ended) return;
      ended = true;
      stopFrames();
      writeEnding(ending, { stdout, stderr }, elapsedSeconds(state, clock.monotonic()));
    },
  };
}
