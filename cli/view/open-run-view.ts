// Opens the view of a run: live on a terminal, line by line elsewhere, or as JSON.

import { assertNever } from '@thaw/common/errors/thaw-error.ts';
import type { ViewMode } from '@thaw/terminal/view-mode.ts';
import { createJsonView } from './json-view.ts';
import { createLiveView, everyFrame } from './live-view.ts';
import { createPlainView } from './plain-view.ts';
import type { RunView, ViewOptions } from './run-view.ts';

export interface RunViewOptions extends Omit<ViewOptions, 'frames'> {
  readonly mode: ViewMode;
}

export function createRunView({ mode, stdout, stderr, clock }: RunViewOptions): RunView {
  switch (mode) {
    case 'live':
      return createLiveView({ stdout, stderr, clock, frames: everyFrame });
    case 'plain':
      return createPlainView({ stdout, stderr, clock, frames: everyFrame });
    case 'json':
      return createJsonView({ stdout, stderr });
    default:
      return assertNever(mode, 'view mode');
  }
}
