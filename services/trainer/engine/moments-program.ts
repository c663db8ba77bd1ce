// A forward pass that measures batch normalization statistics without training. The measured layers normalize with the
// current block's statistics, so each sees the input it will get once its predecessors' statistics are replaced. All
// other layers are in inference mode.

import type { Graph } from '@thaw/graph/graph.ts';
import type { ToInput } from '@thaw/tasks/modalities/modality.ts';
import type { Values } from '../model/affine.ts';
import { compile, execute } from '../model/execute.ts';
import type { MomentsProgram, MomentsProgramOptions } from './engine.ts';
import { measureMoments } from './measured-moments.ts';
import { feedSamples } from './model-input.ts';
import type { Compile } from './tensor-function.ts';

export interface MomentsOptions extends MomentsProgramOptions {
  readonly graph: Graph;
  readonly toInput: ToInput;
  readonly value: Values;
  readonly compile: Compile;
}

export function createMomentsProgram(options: MomentsOptions): MomentsProgram {
  const { graph, statistics, blockSize, toInput, value } = options;
  const unfolded = new Set(statistics.entries.map(({ path }) => path));
  const operations = compile(graph, withAncestors(graph, unfolded), [], unfolded);
  const measuring = options.compile<Block>((feed, _rowByRow, trace) => {
    const measured = measureMoments(statistics, feed);
    const input = feedSamples(toInput, ({ rows }) => rows, feed, trace);
    const run = { value, mask: null, moments: measured.of, inference: true };
    execute(operations, new Map([[graph.input, input]]), run);
    return measured.take();
  });
  return {
    moments(rows, present) {
      const weights = Float32Array.from({ length: blockSize }, (_, row) => (present[row] ? 1 : 0));
      return measuring.run({ rows, weights })[0] ?? new Float32Array(0);
    },
    dispose: () => measuring.dispose(),
  };
}

interface Block {
  readonly rows: Uint8Array;
  /** 1 for a row with a sample, else 0. */
  readonly weights: Float32Array;
}

/** Paths of the layers to measure and of all layers that they read from. */
function withAncestors({ layers }: Graph, measured: ReadonlySet<string>): string[] {
  const requiredPaths = new Set(measured);
  for (const { path, inputs } of [...layers].reverse()) {
    if (requiredPaths.has(path)) for (const input of inputs) requiredPaths.add(input);
  }
  return layers.filter(({ path }) => requiredPaths.has(path)).map(({ path }) => path);
}
