// Tracker for peer-to-peer blob distribution. Trainers that start together download a blob from each other while they
// are still receiving it, so the coordinator sends about one copy. Entries are in memory and expire unless trainers
// refresh them. A trainer never downloads from a peer that depends on it, because such a cycle would deadlock.

export interface Holder {
  readonly incarnation: string;
  readonly name: string;
  /** The trainer's address as host:port. */
  readonly address: string;
  /** True when the trainer is reachable on this machine alone. */
  readonly isLoopback: boolean;
}

export interface BlobHolders {
  /** Returns the peer to download a blob from, or null for the coordinator. The caller then counts as a holder too. */
  locate(digest: string, caller: Holder, query: LocateQuery): Holder | null;
  /** Records which blobs a trainer has or is downloading, and renews its entries. */
  hold(holder: Holder, report: HoldReport): void;
}

export interface LocateQuery {
  /** Incarnations of the peers that have already failed. */
  readonly failed: readonly string[];
  /** Time of the request in milliseconds. */
  readonly now: number;
  /** True when the asking trainer runs on the coordinator's own machine. */
  readonly isLocal: boolean;
}

export interface HoldReport {
  /** Digests of the blobs that the trainer has in full. */
  readonly stored: readonly string[];
  readonly fetching: readonly string[];
  readonly now: number;
}

/** Expiry time of a holder: three times the trainers' refresh interval. */
export const holdMilliseconds = 30_000;
/** Maximum number of trainers that fetch from one holder at a time. */
export const childrenMax = 2;
/** Maximum number of tracked holders per blob. Further trainers can download but do not serve. */
const holdersMax = 1024;

interface Entry {
  readonly holder: Holder;
  readonly isComplete: boolean;
  /** Incarnation of the peer that the trainer downloads from. Null for the coordinator or a finished download. */
  readonly source: string | null;
  readonly reportedAt: number;
}

/** Holders of one blob by incarnation, in the order in which they came. */
type Entries = Map<string, Entry>;

export function createBlobHolders(): BlobHolders {
  const blobs = new Map<string, Entries>();
  const entriesOf = (digest: string, now: number): Entries => {
    const entries: Entries = blobs.get(digest) ?? new Map<string, Entry>();
    blobs.set(digest, entries);
    for (const [incarnation, { reportedAt }] of entries) {
      if (now - reportedAt > holdMilliseconds) entries.delete(incarnation);
    }
    return entries;
  };
  const put = (entries: Entries, entry: Entry): void => {
    const { incarnation } = entry.holder;
    if (entries.has(incarnation) || entries.size < holdersMax) entries.set(incarnation, entry);
  };
  return {
    locate(digest, caller, { failed, now, isLocal }) {
      const entries = entriesOf(digest, now);
      const usable = [...entries.values()].filter(
        ({ holder }) => !failed.includes(holder.incarnation) && (isLocal || !holder.isLoopback),
      );
      const source = choose(entries, usable, caller.incarnation);
      put(entries, { holder: caller, isComplete: false, source: source?.incarnation ?? null, reportedAt: now });
      return source;
    },
    hold(holder, { stored, fetching, now }) {
      for (const digest of stored)
        put(entriesOf(digest, now), { holder, isComplete: true, source: null, reportedAt: now });
      // An untracked trainer's source is unknown, so it serves no peer until it calls `locate`.
      for (const digest of fetching) {
        const entries = entriesOf(digest, now);
        const entry = entries.get(holder.incarnation);
        if (entry && !entry.isComplete) put(entries, { ...entry, holder, reportedAt: now });
      }
    },
  };
}

/** Chooses the holder with the fewest children; among those, one that has the whole blob; among those, the first. */
function choose(entries: Entries, usable: readonly Entry[], caller: string): Holder | null {
  const children = new Map<string, number>();
  for (const [incarnation, { source }] of entries) {
    if (source !== null && incarnation !== caller) children.set(source, (children.get(source) ?? 0) + 1);
  }
  const childrenOf = ({ holder }: Entry): number => children.get(holder.incarnation) ?? 0;
  const [chosen] = usable
    .filter((entry) => childrenOf(entry) < childrenMax && !dependsOn(entries, entry, caller))
    .sort((a, b) => childrenOf(a) - childrenOf(b) || Number(b.isComplete) - Number(a.isComplete));
  return chosen?.holder ?? null;
}

/** Whether an entry is the asking trainer's own, or fetches from it, directly or through others. */
function dependsOn(entries: Entries, entry: Entry, caller: string): boolean {
  let at: string | null = entry.holder.incarnation;
  while (at !== null) {
    if (at === caller) return true;
    at = entries.get(at)?.source ?? null;
  }
  return false;
}
