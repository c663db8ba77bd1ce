// A validation error in a job file.

/** Keys and indices from the root of a file to a field: `['spec', 'stages', 0]`. */
export type FieldPath = readonly (string | number)[];

export interface Problem {
  readonly path: FieldPath;
  readonly message: string;
  /** Whether the key itself is wrong. The reported location is then the key's, not the value's. */
  readonly atKey?: boolean;
}
