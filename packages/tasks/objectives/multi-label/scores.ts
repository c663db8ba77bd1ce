// Exact, mergeable histograms of each label's positive and negative scores. A cell is the float32 bit pattern of the
// probability, or above 0.5 of its distance from 1, which separates confident predictions. Cells are merged only if a
// split has too many scores for one message.

import { CountList } from '@thaw/common/data/columns.ts';
import { bitsOf, floatOfBits } from '../../evaluation/float-bits.ts';
import { addSparse, type SparseCounts, totalOf } from '../../evaluation/sparse-counts.ts';
import { noCounts } from '../../evaluation/totals.ts';

type Counts = Readonly<Record<string, SparseCounts>>;

const half = bitsOf(0.5);

/** Returns a probability's histogram cell. Cell indices increase with the probability. */
function cellOf(probability: number): number {
  return probability < 0.5 ? bitsOf(probability) : 2 * half - bitsOf(1 - probability);
}

/** Returns a cell's exact probability. */
function probabilityOf(cell: number): number {
  return cell < half ? floatOfBits(cell) : 1 - floatOfBits(2 * half - cell);
}

/** Maximum number of distinct scores per split, about 30 MB. */
const cellsMax = 2 ** 22;
/** The number of octaves, of p and of 1 - p together, that contain nearly all scores. */
const octaves = 64;

/** Returns how many adjacent cells are merged: a power of two, and 1 except for very large splits. */
export function joinedCells(labels: number, samples: number): number {
  if (labels * samples <= cellsMax) return 1;
  return 2 ** Math.min(20, Math.ceil(Math.log2((labels * octaves * 2 ** 23) / cellsMax)));
}

/** The number of cells. The last is probability 1. */
export const scoreCells = cellOf(1) + 1;

/** Returns the names of a label's positive and negative histograms. */
export function namesOf(label: number): readonly [own: string, others: string] {
  return [`with ${label}`, `without ${label}`];
}

/** Collects the probabilities of all samples that a member evaluates. */
export class ScoreTally {
  readonly #lists: readonly (readonly [CountList, CountList])[];
  readonly #joined: number;

  /** `samples` is the size of the whole split. */
  constructor(labels: number, samples: number) {
    this.#joined = joinedCells(labels, samples);
    this.#lists = Array.from({ length: labels }, () => [new CountList(), new CountList()] as const);
  }

  add(label: number, isPositive: boolean, probability: number): void {
    const cell = cellOf(probability);
    this.#lists[label]?.[isPositive ? 0 : 1].push(cell - (cell % this.#joined));
  }

  counts(): Record<string, { cells: number[]; counts: number[] }> {
    const named = this.#lists.flatMap((lists, label) => {
      return namesOf(label).map((name, i) => [name, counted((lists[i] as CountList).packed())] as const);
    });
    return Object.fromEntries(named.filter(([, { cells }]) => cells.length > 0));
  }
}

/** How often each value occurs. */
function counted(values: Uint32Array): { cells: number[]; counts: number[] } {
  const found: { cells: number[]; counts: number[] } = { cells: [], counts: [] };
  for (const value of values.slice().sort()) {
    if (value === found.cells.at(-1)) found.counts[found.counts.length - 1] = (found.counts.at(-1) as number) + 1;
    else {
      found.cells.push(value);
      found.counts.push(1);
    }
  }
  return found;
}

export interface LabelScores {
  /** How many samples have the label, and how many do not. */
  readonly support: number;
  readonly others: number;
  /** One operating point per distinct probability, in descending order. */
  readonly cuts: Iterable<OperatingPoint>;
}

/** An operating point: the counts of samples with at least this probability. */
export interface OperatingPoint {
  readonly probability: number;
  /** The true positives; `wrong` counts the false positives. */
  readonly right: number;
  readonly wrong: number;
}

/** Returns the pooled scores of the given labels. */
export function scoresOf(counts: Counts, ...labels: readonly number[]): LabelScores {
  const together = (part: 0 | 1) => addSparse(labels.map((label) => counts[namesOf(label)[part]] ?? noCounts));
  const [positives, negatives] = [together(0), together(1)];
  return {
    support: totalOf(positives),
    others: totalOf(negatives),
    cuts: { [Symbol.iterator]: () => operatingPoints(positives, negatives) },
  };
}

function* operatingPoints(positives: SparseCounts, negatives: SparseCounts): Generator<OperatingPoint> {
  let [truePositives, falsePositives, i, j] = [0, 0, positives.cells.length - 1, negatives.cells.length - 1];
  while (i >= 0 || j >= 0) {
    const [positiveCell, negativeCell] = [positives.cells[i] ?? -1, negatives.cells[j] ?? -1];
    const cell = Math.max(positiveCell, negativeCell);
    if (positiveCell === cell) truePositives += positives.counts[i--] as number;
    if (negativeCell === cell) falsePositives += negatives.counts[j--] as number;
    yield { probability: probabilityOf(cell), right: truePositives, wrong: falsePositives };
  }
}
