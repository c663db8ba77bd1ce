// The probabilities that samples with and without a label were given, as counts that add up in any order. A cell is the
// probability itself: the bits of a float32 rise with it, and above one half those of its distance from 1 fall, in which
// sure answers differ. Only where a set has more of them than a message takes are cells joined.

import { CountList } from '../../data/columns.ts';
import { addSparse, type SparseCounts, totalOf } from '../../evaluation/sparse-counts.ts';
import { noCounts } from '../../evaluation/totals.ts';

type Counts = Readonly<Record<string, SparseCounts>>;

const float = new Float32Array(1);
const bits = new Uint32Array(float.buffer);

function bitsOf(value: number): number {
  float[0] = value;
  return bits[0] as number;
}

const half = bitsOf(0.5);

/** The cell of a probability. */
function cellOf(probability: number): number {
  return probability < 0.5 ? bitsOf(probability) : 2 * half - bitsOf(1 - probability);
}

/** The probability of a cell, to the very bit. */
function probabilityOf(cell: number): number {
  bits[0] = cell < half ? cell : 2 * half - cell;
  return cell < half ? (float[0] as number) : 1 - (float[0] as number);
}

/** Most probabilities of a set that are told apart, which take some 30 MB. */
const cellsMax = 2 ** 22;
/** Halvings of a probability, and of its distance from 1, in which nearly all of them lie. */
const halvings = 64;

/** How many neighbouring cells are one: a power of two, and 1 for all but very large sets. */
export function joinedCells(labels: number, samples: number): number {
  if (labels * samples <= cellsMax) return 1;
  return 2 ** Math.min(20, Math.ceil(Math.log2((labels * halvings * 2 ** 23) / cellsMax)));
}

/** Number of cells: that of 1 is the last. */
export const scoreCells = cellOf(1) + 1;

/** Names of a label's counts: of the samples that have it, and of the others. */
export function namesOf(label: number): readonly [own: string, others: string] {
  return [`with ${label}`, `without ${label}`];
}

/** Collects the probabilities of all samples that a member evaluates. */
export class ScoreTally {
  readonly #lists: readonly (readonly [CountList, CountList])[];
  readonly #joined: number;

  /** `samples`: how many the whole set has. */
  constructor(labels: number, samples: number) {
    this.#joined = joinedCells(labels, samples);
    this.#lists = Array.from({ length: labels }, () => [new CountList(), new CountList()] as const);
  }

  add(label: number, isOwn: boolean, probability: number): void {
    const cell = cellOf(probability);
    this.#lists[label]?.[isOwn ? 0 : 1].push(cell - (cell % this.#joined));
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
  /** A cut at each probability that occurs, the highest first. */
  readonly cuts: Iterable<Cut>;
}

/** The samples that a threshold takes: those of at least this probability. */
export interface Cut {
  readonly probability: number;
  /** Samples that have the label, and others. */
  readonly right: number;
  readonly wrong: number;
}

/** The scores of some labels, taken together. */
export function scoresOf(counts: Counts, ...labels: readonly number[]): LabelScores {
  const together = (part: 0 | 1) => addSparse(labels.map((label) => counts[namesOf(label)[part]] ?? noCounts));
  const [own, others] = [together(0), together(1)];
  return { support: totalOf(own), others: totalOf(others), cuts: { [Symbol.iterator]: () => cutsOf(own, others) } };
}

function* cutsOf(own: SparseCounts, others: SparseCounts): Generator<Cut> {
  let [right, wrong, i, j] = [0, 0, own.cells.length - 1, others.cells.length - 1];
  while (i >= 0 || j >= 0) {
    const [ofOwn, ofOthers] = [own.cells[i] ?? -1, others.cells[j] ?? -1];
    const cell = Math.max(ofOwn, ofOthers);
    if (ofOwn === cell) right += own.counts[i--] as number;
    if (ofOthers === cell) wrong += others.counts[j--] as number;
    yield { probability: probabilityOf(cell), right, wrong };
  }
}
