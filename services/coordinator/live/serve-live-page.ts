// Serves a coordinator's live page. Every second it samples the heartbeats and, if there are watchers, renders the page
// once for all of them. Errors are logged and do not affect the run.

import type { Clock } from '@thaw/common/system/clock.ts';
import type { Logger } from '@thaw/common/system/logger.ts';
import { resultFiles } from '@thaw/results/result-files.ts';
import { openJobPage, type ShownJob } from './job-page.ts';
import { liveDocument } from './live-page.ts';
import { startPageServer } from './page-server.ts';
import { createWatchers } from './watchers.ts';

export interface LivePageOptions {
  readonly job: ShownJob;
  /** Address to listen on, as host:port; port 0 takes a free one. */
  readonly listen: string;
  /** The token that viewers need, or null. */
  readonly token: string | null;
  readonly out: string;
  /** True when the user can see the output folder only through `thaw results`. */
  readonly isOutElsewhere: boolean;
  readonly clock: Clock;
  readonly log: Logger;
}

export interface ServedPage {
  /** Address of the page for processes on the same machine, as host:port. */
  readonly address: string;
  /** Shows how the run has ended, then stops the server. */
  close(): Promise<void>;
}

const watchersMax = 200;
const pageMilliseconds = 1000;
/** Time that watchers get to read the last update. */
const closingMilliseconds = 500;

/** Starts to serve the page. Throws SettingInvalid when the address cannot be listened on. */
export async function serveLivePage({ listen, token, log, ...shown }: LivePageOptions): Promise<ServedPage> {
  const { clock, out } = shown;
  const page = openJobPage({ ...shown, eventsFile: resultFiles(out).events });
  const watchers = createWatchers();
  const show = async (): Promise<void> => {
    if (watchers.count > 0) watchers.show(await page.make(), clock.monotonic());
  };
  let isBroken = false;
  /** Logs only the first error, because it would repeat every second. */
  const failed = (error: unknown): void => {
    if (!isBroken) log.warn({ err: error }, 'could not render the live page');
    isBroken = true;
  };
  const server = await startPageServer({
    listen,
    token,
    document: async () => liveDocument(await page.recent()),
    watch(watcher, closed) {
      if (watchers.count >= watchersMax) return `too many viewers; the limit is ${watchersMax}`;
      watchers.add(watcher);
      void closed.then(() => watchers.remove(watcher));
      return null;
    },
  });
  const timer = setInterval(() => {
    page.note();
    show().catch(failed);
  }, pageMilliseconds).unref();
  return {
    address: server.address,
    async close() {
      clearInterval(timer);
      // A render that is already in progress may predate the end of the run, so render twice.
      await show().catch(failed);
      await show().catch(failed);
      watchers.end();
      await server.close(closingMilliseconds);
    },
  };
}
