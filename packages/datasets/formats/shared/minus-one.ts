// Decides whether the class label -1 marks a sample without a label, as on the Hugging Face hub, or is a class, as in
// sentiment labels from -1 to 1.

import type { InputLedger } from '../accounting/input-ledger.ts';
import type { ReaderOptions } from '../sample-format.ts';
import { numberIn } from './cell-values.ts';

export const isMinusOne = (label: string | undefined): boolean => label === '-1' || label === '-1.0';

export interface TrainingLabels {
  /** The label of each training sample, or of each sample if the dataset has no splits. */
  readonly labels: Iterable<string>;
  /** Name of the column or field with the labels. */
  readonly column: string;
}

/** Whether -1 means that a sample has no label. Adds the chosen reading to the summary of the dataset. */
export function isMinusOneUnlabeled(
  training: TrainingLabels,
  { ledger, modelClasses }: Pick<ReaderOptions, 'ledger' | 'modelClasses'>,
): boolean {
  const isUnlabeled = modelClasses ? !modelClasses.some(isMinusOne) : looksUnlabeled(training);
  ledger.extend('labels', isUnlabeled ? 'where -1 means no label' : 'where -1 is a class');
  return isUnlabeled;
}

/** This many other numbers are class indices, and not a rating scale. */
const indicesMin = 5;
/** The minimum size of a real class -1, as a fraction of the mean size of the other classes. */
const classShareMin = 0.1;

function looksUnlabeled({ labels, column }: TrainingLabels): boolean {
  const others = new Set<string>();
  let [marked, labeled] = [0, 0];
  for (const label of labels) {
    if (isMinusOne(label)) marked += 1;
    else {
      labeled += 1;
      others.add(label);
    }
  }
  const numbers = [...others].flatMap((label) => numberIn(label) ?? []);
  // -1 is needed as a second class, or is part of a scale.
  if (others.size < 2 || numbers.some((number) => number < 0)) return false;
  if (marked === 0 || 2 * numbers.length < others.size || numbers.length >= indicesMin) return true;
  return !/sentiment|polarity|stance/i.test(column) && marked < (classShareMin * labeled) / others.size;
}

export function skipMinusOne(location: string, ledger: InputLedger): void {
  const remedy = 'the label -1 means no label (to make it a class, rename it)';
  ledger.skip({ kind: 'row', name: 'unlabeled', location, remedy });
}
