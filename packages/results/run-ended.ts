// The last line of `thaw run --json`, which is also the last event that the API's `run` yields.

import type { ExportCheck } from './export-check.ts';

/** The last event of a run that succeeded. */
export interface RunEnded {
  readonly kind: 'runEnded';
  readonly outcome: 'succeeded';
  /** The output folder. */
  readonly out: string;
  /** Path of report.json. */
  readonly report: string;
  readonly weightsDigest: string;
  readonly jobDigest: string;
  /** Test metrics by name, such as `accuracy`. Metrics that were not measured are absent. Null without a test. */
  readonly test: Readonly<Record<string, number>> | null;
  /** The number of samples in each split that could not be read. */
  readonly badSamples: object;
  /** The outcome of each export check, for generative models. */
  readonly checks?: readonly ExportCheck[];
  /** An example command that runs inference with the model. */
  readonly predictCommand: string;
}

/** The last event of a run that failed or was stopped. */
export interface RunUnfinished {
  readonly kind: 'runEnded';
  readonly outcome: 'failed' | 'cancelled';
  /** One of the error codes in docs/runbook.md. */
  readonly code?: string;
  readonly message?: string;
  /** A sentence about the saved progress that `--resume` continues from. */
  readonly kept: unknown;
  readonly logLines?: readonly string[];
}
