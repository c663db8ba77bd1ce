// Caches compiled programs between uses. Compiling one takes as long as running several blocks, and a trainer opens
// most programs repeatedly: for the determinism check, for their stage, and after a restore. A program folds its frozen
// weights into constants, so it is reusable only while they are unchanged.

interface Program {
  dispose(): void;
}

export interface ProgramShelf {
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

interface Shelved {
  readonly program: Program;
  readonly folded: ReadonlySet<string>;
  isOpen: boolean;
  isStale: boolean;
}

export function programShelf(): ProgramShelf {
  const shelf = new Map<string, Shelved>();
  const free = (key: string, { program }: Shelved): void => {
    shelf.delete(key);
    program.dispose();
  };
  return {
    open<P extends Program>({ key, folded, make }: ProgramRequest<P>): P {
      const found = shelf.get(key);
      // If the cached program is in use, the caller gets a separate, uncached one.
      if (found?.isOpen) return make();
      const shelved = found ?? { program: make(), folded, isOpen: true, isStale: false };
      shelved.isOpen = true;
      shelf.set(key, shelved);
      const dispose = (): void => {
        shelved.isOpen = false;
        if (shelved.isStale) free(key, shelved);
      };
      return { ...(shelved.program as P), dispose };
    },
    changed(names) {
      const changed = [...names];
      for (const [key, shelved] of shelf) {
        if (shelved.isStale || !changed.some((name) => shelved.folded.has(name))) continue;
        shelved.isStale = true;
        if (!shelved.isOpen) free(key, shelved);
      }
    },
    dispose() {
      for (const [key, shelved] of shelf) {
        shelved.isStale = true;
        if (!shelved.isOpen) free(key, shelved);
      }
    },
  };
}
