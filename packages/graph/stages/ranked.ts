// Resolves `ranked(n)` in a stage's selection to the n blocks with the largest relative gradient norm (gradient over
// weight norm). The ranking is measured during the run; until then the plan uses bounds. These pure functions turn a
// ranking into plain selections.

import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { plural } from '@thaw/common/text/number-text.ts';
import type { Block, Graph } from '../graph.ts';
import { parametersOf } from '../weights/parameters.ts';
import { blocksOf } from './blocks.ts';

/**
 * Maximum number of ranked blocks. The ranking is part of the stored job state, an event and every directive, all of
 * which have size limits.
 */
export const rankedBlocksMax = 256;

const rankedPattern = /^ranked\((\d+)\)$/;

type Selecting = { readonly select: readonly string[] };

/** Returns the largest n among the selection's `ranked(n)` patterns, or null if there are none. */
export function rankedCount(select: readonly string[]): number | null {
  const counts = select.flatMap((pattern) => rankedPattern.exec(pattern)?.[1] ?? []).map(Number);
  return counts.length > 0 ? Math.max(...counts) : null;
}

/** Returns the blocks with trainable weights, from output to input. */
export function rankableBlocks(graph: Graph): Block[] {
  const trains = (path: string): boolean =>
    graph.layers.some((layer) => layer.path === path && layer.weights.some(({ role }) => !role.startsWith('moving')));
  return blocksOf(graph)
    .filter(({ layers }) => layers.some(trains))
    .reverse();
}

/** Throws JobInvalid if n is out of range, or the backbone has too many blocks to rank. */
export function requireRankable(graph: Graph, select: readonly string[]): void {
  const blocks = rankableBlocks(graph);
  for (const pattern of select) {
    const count = rankedCount([pattern]);
    if (count === null) continue;
    if (blocks.length > rankedBlocksMax) throw tooManyToRank(pattern, blocks.length);
    if (count >= 1 && count <= blocks.length) continue;
    const expected = `expected ranked(1) to ranked(${blocks.length}), the number of trainable backbone blocks`;
    throw new ThawError('JobInvalid', `trainable: found "${pattern}"; ${expected}`, { data: { pattern } });
  }
}

function tooManyToRank(pattern: string, blocks: number): ThawError {
  const found = `trainable: found "${pattern}" and a backbone of ${plural(blocks, 'block')}`;
  return new ThawError(
    'JobInvalid',
    `${found}; at most ${rankedBlocksMax} can be ranked, so select blocks by name or use last(n)`,
    {
      data: { pattern },
    },
  );
}

/** Replaces each `ranked(n)` with the top n blocks. `order` lists block names in unfreezing order. */
export function withRanked<Stage extends Selecting>(stage: Stage, order: readonly string[]): Stage {
  return replaced(stage, (count) => order.slice(0, count));
}

/** Replaces each `ranked(n)` with all blocks: the worst case for both trainable weights and the cache boundary. */
export function withEveryBlock<Stage extends Selecting>(stage: Stage, graph: Graph): Stage {
  return replaced(stage, () => rankableBlocks(graph).map(({ name }) => name));
}

/** Replaces each `ranked(n)` with the n largest or smallest blocks, which bound the trainable parameter count. */
export function withBlocksBySize<Stage extends Selecting>(
  stage: Stage,
  graph: Graph,
  which: 'largest' | 'smallest',
): Stage {
  const sizeOf = ({ layers }: Block): number => parametersOf(graph.layers.filter(({ path }) => layers.includes(path)));
  const rising = rankableBlocks(graph).sort((a, b) => sizeOf(a) - sizeOf(b));
  const sorted = which === 'smallest' ? rising : rising.reverse();
  return replaced(stage, (count) => sorted.slice(0, count).map(({ name }) => name));
}

function replaced<Stage extends Selecting>(stage: Stage, blocksFor: (count: number) => readonly string[]): Stage {
  if (rankedCount(stage.select) === null) return stage;
  const select = stage.select.flatMap((pattern) => {
    const count = rankedPattern.exec(pattern)?.[1];
    return count === undefined ? [pattern] : blocksFor(Number(count)).map((name) => `block(${name})`);
  });
  return { ...stage, select: [...new Set(select)] };
}
