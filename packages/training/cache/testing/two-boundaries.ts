// Test fixture: trainers that share one cache folder, for a model with two boundaries. Sample i is the byte i + 10; the
// early boundary doubles it, and the late one adds 0.5. The fake clock advances only when a block is read, by eight
// seconds.

import { randomUUID } from 'node:crypto';
import { readFile, writeFile } from 'node:fs/promises';
import path from 'node:path';
import type { TestContext } from 'node:test';
import { plainSampleKey } from '@thaw/common/features/pack.ts';
import { packFolder } from '@thaw/common/features/pack-folder.ts';
import { temporaryFolder } from '../../../../test/support/fixtures/temporary-folder.ts';
import { packsBelow } from '../../../../test/support/own-cache.ts';
import { newBoardBuffer, progressBoard } from '../../link/progress-board.ts';
import { noFeatureCounts } from '../feature-counts.ts';
import type { FeatureSourceOptions, Route } from '../feature-options.ts';
import { featureSource } from '../feature-source.ts';
import { FeatureStore } from '../feature-store.ts';
import { cachedInput, inputLevelName, type LoadBlock } from '../input-level.ts';
import type { Level, SampleRef } from '../level.ts';
import { memoryRows } from '../tiers/memory-rows.ts';
import { PackTier } from '../tiers/pack-tier.ts';

const blockSize = 4;
export const early: Level = { key: 'a'.repeat(64), name: 'early', rowBytes: 4 };
export const late: Level = { key: 'b'.repeat(64), name: 'late', rowBytes: 4 };
const pixels: Level = { key: 'c'.repeat(64), name: inputLevelName, rowBytes: 1 };

export const refs = (...indices: number[]): SampleRef[] => indices.map((index) => ({ set: 'train', index, view: 0 }));

export const indicesIn = (some: readonly SampleRef[]): string => some.map(({ index }) => index).join();

export const positionOf = ({ index }: SampleRef): number => index % blockSize;

export interface TrainerSetup
  extends Partial<
    Pick<FeatureSourceOptions, 'positionOf' | 'blocksAhead' | 'onFull' | 'onChoice' | 'readBefore' | 'checkCanceled'>
  > {
  readonly memoryBytes?: number;
  readonly diskBytes?: number;
  /** Names the trainer's machine and build, and the result of its determinism check. Both are unique by default. */
  readonly writer?: string;
  readonly check?: string;
  /** Replaces the machine's cache folder. */
  readonly root?: string;
  readonly sharedBytes?: number;
  /** A folder that is shared with other machines. */
  readonly sharedRoot?: string;
  /** Index of a sample that cannot be read. */
  readonly bad?: number;
  /** A numerical error that this engine adds at each boundary, as a function of the sample's position in its block. */
  readonly drift?: (position: number) => number;
}

interface Machine {
  readonly root: string;
  readonly clock: { milliseconds: number };
}

export async function aMachine(context: TestContext) {
  const machine = { root: await temporaryFolder(context), clock: { milliseconds: 1000 } };
  context.mock.method(performance, 'now', () => machine.clock.milliseconds);
  return {
    ...machine,
    aTrainer: (setup: TrainerSetup = {}) => aTrainer(machine, setup),
    /** Corrupts a row in the pack with the level's highest sample. `fromEnd` is 1 for the last row. */
    async damage(level: Level, fromEnd: number): Promise<void> {
      const packs = await packsBelow(path.join(machine.root, level.key));
      const pack = packs.sort((a, b) => Number(b.index.samples[0]) - Number(a.index.samples[0]))[0]?.file ?? '';
      const bytes = await readFile(pack);
      const start = bytes.length - fromEnd * (level.rowBytes + 4);
      await writeFile(pack, bytes.fill(0xff, start, start + level.rowBytes));
    },
  };
}

function aTrainer({ root, clock }: Machine, setup: TrainerSetup) {
  const { memoryBytes = 1e6, diskBytes = 1e6, sharedBytes = 1e6, sharedRoot, bad, drift = () => 0, ...others } = setup;
  const counts = noFeatureCounts();
  const keyOf = ({ index }: SampleRef): string => String(index).padStart(32, '0');
  const origin = {
    check: plainSampleKey(setup.check ?? randomUUID()),
    machine: plainSampleKey(setup.writer ?? randomUUID()),
  };
  const tierIn = (folder: string, bytes: number) =>
    new PackTier({ store: packFolder(folder, () => bytes), origin, counts, log: { warn() {} } });
  const disk = tierIn(setup.root ?? root, diskBytes);
  const shared = sharedRoot ? tierIn(sharedRoot, sharedBytes) : undefined;
  const store = new FeatureStore({
    memory: memoryRows(memoryBytes),
    local: diskBytes > 0 ? disk : undefined,
    shared,
    keyOf,
  });
  store.retain([early, late, pixels]);
  /** The indices of each block that was read from its samples. */
  const loaded: string[] = [];
  /** The indices passed as `following` with each of these blocks. */
  const announced: string[] = [];
  const loadBlock: LoadBlock = async (wanted, following = []) => {
    const indices = wanted.map(({ index }) => index);
    loaded.push(indices.join());
    announced.push(indicesIn(following));
    clock.milliseconds += 8000;
    const input = new Uint8Array(blockSize);
    input.set(indices.map((index) => (index === bad ? 0 : index + 10)));
    return { input, present: indices.map((index) => index !== bad) };
  };
  const toEarly = (input: Uint8Array) => Float32Array.from(input, (byte, position) => 2 * byte + drift(position));
  const toLate = (rows: Float32Array) => rows.map((value, position) => value + 0.5 + drift(position));
  const board = progressBoard(newBoardBuffer());
  const usual = { ...others, store, counts, board, blockSize, loadBlock, boundaryFloats: 1, inputLevel: null };
  const stage = (level: Level | null, routes: readonly Route[], changes: Partial<FeatureSourceOptions> = {}) =>
    aStage({ checkCanceled: async () => {}, wait: (work) => work, ...usual, level, routes, ...changes });
  return {
    store,
    disk,
    counts,
    board,
    loaded,
    announced,
    atEarly: stage(early, [{ from: null, passes: [], start: (input) => () => [toEarly(input)] }]),
    atLate: stage(late, [
      { from: early, passes: [], start: (rows) => () => [toLate(new Float32Array(rows.buffer))] },
      { from: null, passes: [early], start: (input) => () => [toLate(toEarly(input)), toEarly(input)] },
    ]),
    atLateOnly: stage(late, [
      { from: early, passes: [], start: (rows) => () => [toLate(new Float32Array(rows.buffer))] },
      { from: null, passes: [], start: (input) => () => [toLate(toEarly(input))] },
    ]),
    atPixels: stage(null, [{ from: null, passes: [], start: (input) => () => [Float32Array.from(input)] }], {
      inputLevel: pixels,
      loadBlock: cachedInput({ ...usual, level: pixels }).loadBlock,
    }),
  };
}

function aStage(options: FeatureSourceOptions) {
  const source = featureSource(options);
  return {
    options,
    source,
    fill: (...indices: number[]) => source.fill(refs(...indices)),
    /** The feature of each sample, as an epoch gets it; null for a bad one. */
    async epoch(...indices: number[]): Promise<(number | null)[]> {
      await source.fill(refs(...indices));
      await source.prepare(refs(...indices));
      const { features, present } = source.rows(refs(...indices), indices.length);
      return Array.from(features, (feature, row) => (present[row] ? feature : null));
    },
  };
}
