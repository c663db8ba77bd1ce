// One fold of a cross-validation, as a job file writes it: `2/5` is the second of five.

export interface Fold {
  /** The fold used as the test set, starting at 1. */
  readonly number: number;
  /** Total number of folds. */
  readonly of: number;
}

/** The field of a job file that names the fold. */
export const foldField = 'data.split.fold';
export const foldPattern = /^[1-9]\d{0,2}\/[1-9]\d{0,2}$/;

/** `text` must match foldPattern. */
export function foldOf(text: string): Fold {
  const [number = 0, of = 0] = text.split('/').map(Number);
  return { number, of };
}

/** All folds of a `count`-fold cross-validation, in job file notation. */
export function allFolds(count: number): string[] {
  return Array.from({ length: count }, (_, i) => `${i + 1}/${count}`);
}
