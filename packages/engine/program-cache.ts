// Caches compiled programs between uses. Compiling one takes as long as running several blocks, and a trainer opens
// most programs repeatedly: for the determinism check, for their stage, and after a restore. A program folds its frozen
// weights into constants, so it is reusable only while they are unchanged.

interface Program {
  dispose(): void;
}

export interface ProgramCache {
  /**
   * Opens a program, from the cache if possible; `program.dispose` returns it to the cache. Programs with equal keys
   * may differ only in the values of their `folded` weights.
   */
  open<P extends Program>(request: ProgramRequest<P>): P;
  /** Invalidates the programs that contain old values of these weights. */
  changed(names: Iterable<string>): void;
  /** Frees the programs that are not in use, and the others as soon as they are put back. */
  dispose(): void;
}

export interface ProgramRequest<P extends Program> {
  readonly key: string;
  /** Names of the weights that the program contains as constants. */
  readonly folded: ReadonlySet<string>;
  readonly make: () => P;
}

interface CacheEntry {
  readonly program: Program;
  readonly folded: ReadonlySet<string>;
  isOpen: boolean;
  isStale: boolean;
}

export function programCache(): ProgramCache {
  const cache = new Map<string, CacheEntry>();
  const free = (key: string, { program }: CacheEntry): void => {
    cache.delete(key);
    program.dispose();
  };
  return {
    open<P extends Program>({ key, folded, make }: ProgramRequest<P>): P {
      const found = cache.get(key);
      // If the cached program is in use, the caller gets a separate, uncached one.
      if (found?.isOpen) return make();
      const entry = found ?? { program: make(), folded, isOpen: true, isStale: false };
      entry.isOpen = true;
      cache.set(key, entry);
      const dispose = (): void => {
        entry.isOpen = false;
        if (entry.isStale) free(key, entry);
      };
      return { ...(entry.program as P), dispose };
    },
    changed(names) {
      const changed = [...names];
      for (const [key, entry] of cache) {
        if (entry.isStale || !changed.some((name) => entry.folded.has(name))) continue;
        entry.isStale = true;
        if (!entry.isOpen) free(key, entry);
      }
    },
    dispose() {
      for (const [key, entry] of cache) {
        entry.isStale = true;
        if (!entry.isOpen) free(key, entry);
      }
    },
  };
}
