// Displays a changing status: redrawn in place on a terminal, otherwise as one line per change.

import { wrapText } from '@thaw/terminal/display-width.ts';
import { type Line, lineWidth, paint, span, truncateLine } from '@thaw/terminal/styled-line.ts';
import { supportsColor, viewMode } from '@thaw/terminal/view-mode.ts';
import { writeText } from '@thaw/terminal/write-text.ts';
import type { RunStatus } from '../job-control/run-handle.ts';
import { createLiveArea } from './live-area.ts';
import type { StatusFacts } from './status-lines.ts';
import { guardTerminal } from './terminal-guard.ts';

export interface StatusWatch {
  update(status: RunStatus): void;
  end(): void;
}

const columnsDefault = 80;
/** The column at which a value starts after its label. */
const indent = 12;

export function createStatusWatch(stdout: NodeJS.WriteStream, env: NodeJS.ProcessEnv): StatusWatch {
  const isLive = viewMode({ json: false, isTerminal: stdout.isTTY === true, env }) === 'live';
  return isLive ? liveWatch(stdout) : plainWatch(stdout);
}

function liveWatch(stdout: NodeJS.WriteStream): StatusWatch {
  const area = createLiveArea(stdout);
  const color = supportsColor(stdout);
  let lines: readonly Line[] = [];
  let isEnded = false;
  const draw = (): void => {
    const width = (stdout.columns || columnsDefault) - 1;
    area.draw(
      [],
      lines.flatMap((spans) => wrapLine(spans, width)).map((spans) => paint(truncateLine(spans, width), color)),
    );
  };
  const removeGuard = guardTerminal({ release: () => area.clear(), resume: draw });
  return {
    update(status) {
      lines = status.lines;
      if (!isEnded) draw();
    },
    end() {
      isEnded = true;
      area.clear();
      removeGuard();
    },
  };
}

/** Wraps a long line, such as the reason why a run is waiting and its remedy. */
function wrapLine(spans: Line, width: number): Line[] {
  const [label = span(''), ...others] = spans;
  const text = others.map((one) => one.text).join('');
  const words = text.trimStart();
  const space = ' '.repeat(text.length - words.length);
  const room = width - lineWidth([label]) - space.length;
  if (lineWidth(spans) <= width || room < indent) return [spans];
  const [first = ''] = wrapText(words, room);
  const rest = wrapText(words.slice(first.length).trimStart(), width - indent);
  return [[label, span(space + first)], ...rest.map((part) => [span(' '.repeat(indent) + part)])];
}

function plainWatch(stdout: NodeJS.WriteStream): StatusWatch {
  let last = '';
  return {
    update({ facts, line }) {
      const key = changeKey(facts);
      if (key !== last && line !== null) writeText(stdout, `${line}\n`);
      last = key;
    },
    end: () => undefined,
  };
}

/** Returns a key that changes whenever a new line should be printed. */
function changeKey({ state, code, tried, trainersReady, trainersWanted, progress }: StatusFacts): string {
  const { stage, stageName, epochInStage } = progress ?? {};
  return [state, code, tried, trainersReady, trainersWanted, stage, stageName, epochInStage].join();
}
