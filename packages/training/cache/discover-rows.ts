// Finds the rows that other processes have cached. Rows are trusted if their writer had the same result in the
// determinism check, or was the same build on the same machine. Those of any other writer are used only after some of
// them were recomputed here and were bitwise identical.

import { viewBytes } from '@thaw/common/data/view-bytes.ts';
import { packBlocks, runAtPositions } from './block-positions.ts';
import type { FeatureChoice } from './feature-counts.ts';
import type { FeatureSourceOptions, Route } from './feature-options.ts';
import { inputLevelName } from './input-level.ts';
import { type Level, refKey, type SampleRef } from './level.ts';
import { addTiming, costsOf } from './level-costs.ts';
import { asStored } from './storage-dtype.ts';
import type { PackTier } from './tiers/pack-tier.ts';

/** The unverified rows of one writer, at one level of one tier. */
interface Unverified {
  readonly tier: PackTier;
  readonly level: Level;
  readonly check: string;
  has(ref: SampleRef): boolean;
}

/** A block that was computed from its samples. */
interface Recomputed {
  readonly block: readonly SampleRef[];
  readonly present: readonly boolean[];
  /** The rows by level key, [blockSize, rowBytes]. */
  readonly rows: ReadonlyMap<string, Uint8Array>;
  readonly seconds: number;
}

/** Scans the levels that the stage reads or writes, and verifies the writers that have any of `refs`. */
export async function discoverRows(refs: readonly SampleRef[], options: FeatureSourceOptions): Promise<void> {
  const { level, inputLevel, routes, store, wait } = options;
  const named = [level, ...routes.map(({ from }) => from), ...(routes.at(-1)?.passes ?? []), inputLevel];
  const levels = [...new Set(named)].filter((one) => one !== null);
  await wait(Promise.all(store.tiers.flatMap((tier) => levels.map((one) => tier.scan(one)))));
  const tried = new Set<string>();
  for (;;) {
    const writers = store.tiers.flatMap((tier) => levels.flatMap((one) => unverifiedIn(tier, one, options)));
    const untried = (some: readonly SampleRef[]) => some.filter((ref) => !tried.has(refKey(ref)));
    const block =
      writers.length > 0 ? blockToVerify(writers, untried(refs), untried(options.readBefore ?? []), options) : [];
    if (block.length === 0) return;
    for (const ref of block) tried.add(refKey(ref));
    const recomputed = await recompute(block, options);
    for (const writer of writers) await compare(writer, recomputed, options);
    options.board.tick(0);
  }
}

function unverifiedIn(tier: PackTier, level: Level, { store }: FeatureSourceOptions): Unverified[] {
  const index = tier.indexOf(level);
  return index.unverified.map((check) => ({
    tier,
    level,
    check,
    has: (ref) => index.find(store.keyOf(ref), check) !== undefined,
  }));
}

/** Takes samples from the useful writers in turn. Those that were read before come first, as they need no download. */
function blockToVerify(
  writers: readonly Unverified[],
  refs: readonly SampleRef[],
  readBefore: readonly SampleRef[],
  options: FeatureSourceOptions,
): SampleRef[] {
  const { store, blockSize } = options;
  const candidates = writers.map(({ level, has }) => {
    const useful = refs.filter((ref) => has(ref) && store.tierOf(level, ref) === null).slice(0, blockSize);
    return useful.length > 0 ? [...readBefore.filter(has), ...useful] : [];
  });
  const inTurn = Array.from({ length: 2 * blockSize }, (_, i) => candidates.flatMap((some) => some[i] ?? [])).flat();
  return packBlocks([...new Map(inTurn.map((ref) => [refKey(ref), ref])).values()], options)[0] ?? [];
}

async function recompute(block: readonly SampleRef[], options: FeatureSourceOptions): Promise<Recomputed> {
  const { level, inputLevel, routes, counts } = options;
  const started = performance.now();
  const { input, present } = await options.wait(options.loadBlock(block), 'samples');
  const rows = new Map(inputLevel ? [[inputLevel.key, input]] : []);
  if (level) {
    const route = routes.at(-1) as Route;
    const outputs = run(route, block, input, options);
    for (const [i, { key }] of [level, ...route.passes].entries()) rows.set(key, outputs[i] as Uint8Array);
    counts.verified += present.filter(Boolean).length;
  }
  const seconds = (performance.now() - started) / 1000;
  if (level) addTiming(costsOf(counts.costs, level).fromInput, seconds, block.length);
  return { block, present, rows, seconds };
}

/** Settles a writer if it has a readable row of the block. A level that was not recomputed is run to the boundary. */
async function compare(writer: Unverified, recomputed: Recomputed, options: FeatureSourceOptions): Promise<void> {
  const { tier, level, check } = writer;
  const { block, present, rows, seconds } = recomputed;
  const { store, blockSize, counts } = options;
  const started = performance.now();
  const read = await options.wait(
    tier.read(
      level,
      block.map((ref) => store.keyOf(ref)),
      check,
    ),
  );
  const readSeconds = (performance.now() - started) / 1000;
  const compared = [...block.keys()].filter((i) => read[i] && present[i]);
  if (compared.length === 0) return;
  const stored = new Uint8Array(blockSize * level.rowBytes);
  for (const i of compared) stored.set(read[i] as Uint8Array, i * level.rowBytes);
  const route = rows.has(level.key) ? undefined : options.routes.find(({ from }) => from === level);
  const [found = stored] = route ? run(route, block, stored, options) : [];
  const expected = rows.get((route ? (options.level as Level) : level).key) as Uint8Array;
  const rowAt = (bytes: Uint8Array, i: number) =>
    bytes.subarray((i * bytes.length) / blockSize, ((i + 1) * bytes.length) / blockSize);
  const isIdentical = compared.every((i) => Buffer.compare(rowAt(found, i), rowAt(expected, i)) === 0);
  tier.indexOf(level).settle(check, isIdentical);
  const choice: FeatureChoice = {
    level: level.name,
    otherBits: !isIdentical,
    readSeconds: readSeconds / compared.length,
    computeSeconds: seconds / block.length,
  };
  counts.choices = [...counts.choices, choice];
  options.onChoice?.(choice);
}

/** Returns the rows of the stage's boundary, then those of each level that the route passes. */
function run({ start, passes }: Route, block: readonly SampleRef[], input: Uint8Array, options: FeatureSourceOptions) {
  const compute = (positioned: Uint8Array) =>
    start(positioned)().map((rows, i) => viewBytes(asStored(rows, passes[i - 1] ?? options.level)));
  return runAtPositions(compute, block, input, options);
}

/** Formats the result of a verification for the log. */
export function choiceText({ level, otherBits }: FeatureChoice): string {
  const features = level === inputLevelName ? 'decoded samples' : `features at ${level}`;
  return otherBits
    ? `${features} are recomputed: the cached values are not bitwise identical to this engine's`
    : `${features} are read from the cache: the cached values are bitwise identical to this engine's`;
}
