// Broadcasts page updates as server-sent events, encoded once for all watchers. A slow watcher is skipped until its
// buffer drains and then gets the whole current page, so no updates queue up.

import type { LivePage } from './live-page.ts';

/** The parts of a server's response that are needed to send updates. */
export interface Watcher {
  /** Number of bytes that were written but not yet sent. */
  readonly writableLength: number;
  write(bytes: Uint8Array): unknown;
  end(): unknown;
  destroy(): unknown;
}

export interface Watchers {
  readonly count: number;
  /** Adds a watcher, which gets the whole page with the next `show`. */
  add(watcher: Watcher): void;
  remove(watcher: Watcher): void;
  /** Sends what has changed. `now`: milliseconds of a monotonic clock. */
  show(page: LivePage, now: number): void;
  /** Ends all connections after sending what was shown last. */
  end(): void;
}

/** Time after which a watcher that reads nothing is disconnected. */
const stalledMilliseconds = 30_000;
/** Keep-alive interval. */
const silenceMilliseconds = 5000;

interface Reading {
  /** Whether the watcher is new or has missed an update, and so needs the whole page. */
  isBehind: boolean;
  /** When the watcher had last read everything that was written. */
  readAt: number | null;
}

export function createWatchers(): Watchers {
  const watchers = new Map<Watcher, Reading>();
  let shown: LivePage | null = null;
  let sentAt = 0;

  const changesSince = (before: LivePage | null, page: LivePage): Buffer | null => {
    const sections = page.sections.filter((text, i) => text !== before?.sections[i]);
    const isSame = sections.length === 0 && page.title === before?.title && page.isOver === before.isOver;
    return isSame ? null : frameOf({ ...page, sections });
  };

  return {
    get count() {
      return watchers.size;
    },
    add: (watcher) => void watchers.set(watcher, { isBehind: true, readAt: null }),
    remove: (watcher) => void watchers.delete(watcher),
    show(page, now) {
      let changes = changesSince(shown, page);
      if (changes === null && now - sentAt >= silenceMilliseconds) changes = alive;
      if (changes !== null) sentAt = now;
      shown = page;
      let whole: Buffer | null = null;
      for (const [watcher, reading] of watchers) {
        reading.readAt ??= now;
        if (watcher.writableLength > 0) {
          reading.isBehind ||= changes !== null;
          if (now - reading.readAt >= stalledMilliseconds) watcher.destroy();
          continue;
        }
        reading.readAt = now;
        if (reading.isBehind) whole ??= frameOf(page);
        const bytes = reading.isBehind ? whole : changes;
        if (bytes) watcher.write(bytes);
        reading.isBehind = false;
      }
    },
    end() {
      for (const watcher of watchers.keys()) watcher.end();
    },
  };
}

/** A server-sent event without data, used as a keep-alive. */
const alive = Buffer.from(': alive\n\n');

function frameOf({ title, sections, isOver }: LivePage): Buffer {
  return Buffer.from(`data: ${JSON.stringify({ title, sections, isOver })}\n\n`);
}
