// The interface for displaying `thaw run`. A view is created once per run, receives all updates in order, and is ended
// exactly once on every exit path.

import type { Clock } from '@thaw/common/system/clock.ts';
import type { JobUpdate__Output } from '@thaw/proto/gen/thaw/v1/JobUpdate.ts';
import type { RunEnding } from './ending.ts';
import type { LivePageLink } from './live-page-link.ts';

export { viewMode } from '@thaw/terminal/view-mode.ts';
export type { RunEnding } from './ending.ts';

export interface RunView {
  /** Shows the current startup step, such as "starting 2 trainers", or the reason why the job is waiting. */
  starting(activity: string): void;
  /** Shows the link to the live page. Called at most once, before the first event. */
  page(link: LivePageLink): void;
  /**
   * Takes each message of the coordinator's Jobs.Watch stream, in order. A stream that is opened again may repeat
   * events.
   */
  update(update: JobUpdate__Output): void;
  /** Shows a warning of any process. */
  warn(message: string): void;
  /** Shows that the run is stopping at the user's request. */
  stopping(how: string): void;
  /** Removes the live block, restores the terminal and prints the summary. Later calls are ignored. */
  end(ending: RunEnding): void;
}

export interface ViewOptions {
  /** Stream for the summary of a successful run. */
  readonly stdout: NodeJS.WriteStream;
  /** Stream for progress, warnings and errors. */
  readonly stderr: NodeJS.WriteStream;
  readonly clock: Clock;
  /** Calls `frame` regularly until it is stopped. A coordinator sends no updates while its status stays the same. */
  readonly frames: (frame: () => void) => () => void;
}
