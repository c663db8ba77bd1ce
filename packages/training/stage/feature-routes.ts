// Builds the routes by which a stage's features are computed: from the samples, or from an earlier cached boundary.

import type { EngineModel, PrefixProgram, StageProgram } from '@thaw/engine/engine.ts';
import type { Partition } from '@thaw/graph/graph.ts';
import { isPrefixOf, leadsTo, sameBoundary } from '@thaw/graph/stages/feature-levels.ts';
import type { Route } from '../cache/feature-options.ts';
import type { Level } from '../cache/level.ts';

/** A cache boundary with its level: the part of the feature cache that stores the features at that boundary. */
export interface LevelOf {
  readonly partition: Partition;
  readonly level: Level;
}

/** The boundary that routes lead to, and the stage's own pass from the samples if it has one. */
type RouteEnd = Pick<StageProgram, 'partition'> & Partial<Pick<StageProgram, 'startFeatures'>>;

interface RouteOptions {
  readonly model: EngineModel;
  readonly blockSize: number;
  readonly levels: readonly LevelOf[];
  /** Boundaries to cache for later use when a route passes them. */
  readonly toCome: readonly Partition[];
}

/**
 * Builds the routes to a program's boundary: from every earlier boundary, deepest first, and from the samples. A
 * route's program is compiled on first use.
 */
export function routesTo(program: RouteEnd, { model, blockSize, levels, toCome }: RouteOptions) {
  const { partition } = program;
  const intermediate = levels
    .filter((other) => !sameBoundary(other.partition, partition) && leadsTo(other.partition, partition))
    .sort((a, b) => b.partition.prefix.length - a.partition.prefix.length);
  const opened: PrefixProgram[] = [];
  const route = (from: LevelOf | null): Route | null => {
    const passed = levels.filter(
      (other) =>
        toCome.some((wanted) => sameBoundary(wanted, other.partition)) &&
        (from === null || (from !== other && isPrefixOf(from.partition, other.partition))),
    );
    return openRoute({ program, model, blockSize, from, passed, opened });
  };
  const routes = [...intermediate, null].map(route).filter((found) => found !== null);
  return {
    routes,
    dispose() {
      for (const one of opened) one.dispose();
    },
  };
}

interface RouteParts extends Pick<RouteOptions, 'model' | 'blockSize'> {
  readonly program: RouteEnd;
  /** The cached boundary that the route starts from; null starts from the samples. */
  readonly from: LevelOf | null;
  /** Other boundaries to output and cache in the same forward pass, where possible. */
  readonly passed: readonly LevelOf[];
  /** Collects the compiled programs, to be disposed with the stage's features. */
  readonly opened: PrefixProgram[];
}

/**
 * Opens one route. It outputs only those intermediate boundaries that are bitwise identical to their own stage's
 * output. Returns null if the final boundary would not be.
 */
function openRoute({ program, model, blockSize, from, passed, opened }: RouteParts): Route | null {
  const { partition } = program;
  const start = from?.partition ?? null;
  const canPass = (...targets: Partition[]): boolean => model.canPass({ from: start, targets });
  if (!canPass(partition)) return null;
  const passes: LevelOf[] = [];
  for (const one of passed) {
    if (canPass(partition, ...[...passes, one].map((other) => other.partition))) passes.push(one);
  }
  const targets = [partition, ...passes.map((one) => one.partition)];
  let pass: PrefixProgram | null = null;
  return {
    from: from?.level ?? null,
    passes: passes.map(({ level }) => level),
    start(input) {
      if (start === null && passes.length === 0 && program.startFeatures) return program.startFeatures(input);
      if (!pass) {
        pass = model.prefixProgram({ from: start, targets, blockSize });
        opened.push(pass);
      }
      return pass.start(input);
    },
  };
}
