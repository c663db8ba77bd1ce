// Runs blocks through the frozen layers and caches their rows. A GPU computes a block while the host caches the block
// before it and loads the one after it.

import { viewBytes } from '@thaw/common/data/view-bytes.ts';
import { freeBytes } from '@thaw/common/system/free-bytes.ts';
import { atPositions } from './block-positions.ts';
import { addComputed } from './feature-counts.ts';
import type { FeatureSourceOptions, Route } from './feature-options.ts';
import { type InputBlock, inputLevelName } from './input-level.ts';
import type { Entry, Level, SampleRef } from './level.ts';
import { asStored } from './storage-dtype.ts';

export interface LoadedBlock extends InputBlock {
  /** The samples in `input`. */
  readonly refs: readonly SampleRef[];
}

export interface BlockRunner {
  /** Frees the block's input. On a GPU, the block's rows are kept only during the next call. */
  run(route: Route, block: LoadedBlock): void;
  /** Waits for the running block, so that a wait for input that follows is time in which the GPU is idle. */
  synchronize(): void;
  /** Keeps the rows of the block that is still running, if any. */
  flush(): void;
}

type RunnerOptions = Pick<
  FeatureSourceOptions,
  'level' | 'store' | 'counts' | 'board' | 'blockSize' | 'positionOf' | 'blocksAhead'
> & {
  /** Whether a step needs the rows, because the cache lacks them. */
  readonly isRecomputing?: boolean;
};

interface Started {
  readonly route: Route;
  readonly block: LoadedBlock;
  /** The block's input, with each sample at its position. */
  readonly input: Uint8Array;
  readonly read: ReturnType<Route['start']>;
}

/** `keep` receives the rows of the stage's boundary. Those for later stages go to the store. */
export function blockRunner(options: RunnerOptions, keep: (entries: readonly Entry[]) => void): BlockRunner {
  const { level, store, counts, board, blocksAhead } = options;
  let running: Started | null = null;

  /** Waits for the running block, and returns the host's remaining work on it. */
  const download = (): (() => void) => {
    if (!running) return () => undefined;
    const { route, block, input, read } = running;
    running = null;
    const [boundary, ...intermediate] = read();
    // V8 stops the thread for a full garbage collection after every 64 MB of buffers.
    for (const bytes of new Set([input, block.input])) freeBytes(bytes as Uint8Array<ArrayBuffer>);
    return () => {
      for (const [i, rows] of intermediate.entries()) {
        const passed = route.passes[i] as Level;
        store.write(passed, entriesOf(block, asStored(rows, passed), options));
      }
      if (level) addComputed(counts, route.from?.name ?? inputLevelName, block.present.filter(Boolean).length);
      const prepared = options.isRecomputing ? 0 : block.refs.length;
      if (level && !route.from) board.set({ computed: board.get('computed') + prepared });
      board.tick(prepared);
      keep(entriesOf(block, asStored(boundary as Float32Array, level), options));
    };
  };
  const run: BlockRunner['run'] = (route, block) => {
    const input = atPositions(block.refs, block.input, options);
    const keepPrevious = download();
    try {
      running = { route, block, input, read: route.start(input) };
    } finally {
      keepPrevious();
    }
    if (!blocksAhead) download()();
  };
  const synchronize = (): void => {
    const outputs = running?.read();
    if (running && outputs) running = { ...running, read: () => outputs };
  };
  const timed = (work: () => void): void => (level && options.isRecomputing ? board.recomputing(work) : work());
  return {
    run: (route, block) => timed(() => run(route, block)),
    synchronize: () => timed(synchronize),
    flush: () => timed(() => download()()),
  };
}

/** The rows of a block's samples, as views of its output. */
function entriesOf({ refs, present }: LoadedBlock, output: ArrayBufferView, layout: RunnerOptions): Entry[] {
  const bytes = viewBytes(output);
  const rowBytes = bytes.length / layout.blockSize;
  return refs.map((ref, index) => {
    const start = (layout.positionOf?.(ref) ?? index) * rowBytes;
    return [ref, present[index] ? bytes.subarray(start, start + rowBytes) : 'bad'];
  });
}
