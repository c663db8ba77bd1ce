// Test fixture: trainers that share one cache folder, for a model with two boundaries. Sample i is the byte i + 10; the
// early boundary doubles it, and the late one adds 0.5. The fake clock advances only when a block is read, by eight
// seconds.

import { readFile, writeFile } from 'node:fs/promises';
import type { TestContext } from 'node:test';
import { temporaryFolder } from '../../../../test/support/fixtures/temporary-folder.ts';
import { newBoardBuffer, progressBoard } from '../../comms/progress-board.ts';
import { diskRows } from '../disk/disk-rows.ts';
import { levelDirectory, packsOf } from '../disk/pack-folder.ts';
import { rowClaims } from '../disk/row-claims.ts';
import { noFeatureCounts } from '../feature-counts.ts';
import type { FeatureSourceOptions, Route } from '../feature-options.ts';
import { featureSource } from '../feature-source.ts';
import { featureStore } from '../feature-store.ts';
import { cachedInput, inputLevelName, type LoadBlock } from '../input-level.ts';
import type { Level, SampleRef } from '../level.ts';
import { memoryRows } from '../memory-rows.ts';
import { sharedFolder } from '../shared/shared-folder.ts';
import { sharedRows } from '../shared/shared-rows.ts';

const blockSize = 4;
export const early: Level = { key: 'a'.repeat(64), name: 'early', rowBytes: 4 };
export const late: Level = { key: 'b'.repeat(64), name: 'late', rowBytes: 4 };
const pixels: Level = { key: 'c'.repeat(64), name: inputLevelName, rowBytes: 1 };

export const refs = (...indices: number[]): SampleRef[] => indices.map((index) => ({ set: 'train', index, view: 0 }));

export const indicesIn = (some: readonly SampleRef[]): string => some.map(({ index }) => index).join();

export const positionOf = ({ index }: SampleRef): number => index % blockSize;

interface TrainerSetup
  extends Partial<
    Pick<FeatureSourceOptions, 'positionOf' | 'blocksAhead' | 'onFull' | 'onChoice' | 'readBefore' | 'checkCanceled'>
  > {
  readonly memoryBytes?: number;
  readonly diskBytes?: number;
  readonly writer?: string;
  /** A folder that is shared with other machines. */
  readonly sharedRoot?: string;
  /** Index of a sample that cannot be read. */
  readonly bad?: number;
  /** A numerical error that this engine adds at each boundary, as a function of the sample's position in its block. */
  readonly drift?: (position: number) => number;
}

interface Machine {
  readonly context: TestContext;
  readonly root: string;
  readonly clock: { milliseconds: number };
}

export async function aMachine(context: TestContext) {
  const machine = { context, root: await temporaryFolder(context), clock: { milliseconds: 1000 } };
  context.mock.method(performance, 'now', () => machine.clock.milliseconds);
  return {
    ...machine,
    aTrainer: (setup: TrainerSetup = {}) => aTrainer(machine, setup),
    /** Corrupts a row in the level's only pack. `fromEnd` is 1 for the last row. */
    async damage(level: Level, fromEnd: number): Promise<void> {
      const [pack = ''] = packsOf(levelDirectory(machine.root, level));
      const bytes = await readFile(pack);
      const start = bytes.length - fromEnd * level.rowBytes;
      await writeFile(pack, bytes.fill(0xff, start, start + level.rowBytes));
    },
  };
}

function aTrainer({ context, root, clock }: Machine, setup: TrainerSetup) {
  const { memoryBytes = 1e6, diskBytes = 1e6, writer, sharedRoot, bad, drift = () => 0, ...others } = setup;
  const counts = noFeatureCounts();
  const keyOf = ({ index }: SampleRef): string => String(index).padStart(32, '0');
  const opening = { root, keyOf, counts, log: { warn() {}, info() {} }, now: () => new Date(clock.milliseconds) };
  const disk = diskRows({ ...opening, writer, budgetBytes: diskBytes });
  const claims = rowClaims(opening);
  const shared = sharedRoot ? sharedRows({ ...opening, files: sharedFolder(sharedRoot, opening.now) }) : null;
  const store = featureStore(memoryRows(memoryBytes), diskBytes > 0 ? disk : null, shared, claims);
  store.retain([early, late, pixels]);
  context.after(() => store.retain([]));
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
    aStage({ checkCanceled: async () => {}, ...usual, level, routes, ...changes });
  return {
    ...{ store, disk, claims, counts, board, loaded, announced },
    atEarly: stage(early, [{ from: null, passes: [], start: (input) => () => [toEarly(input)] }]),
    atLate: stage(late, [
      { from: early, passes: [], start: (rows) => () => [toLate(new Float32Array(rows.buffer))] },
      { from: null, passes: [early], start: (input) => () => [toLate(toEarly(input)), toEarly(input)] },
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
