// The outcome of an export check, as reported by `thaw model check --json` and the last line of `thaw run --json`.

import type { Format } from '@thaw/graph/export-formats.ts';

export type ExportCheck = {
  readonly format: Format;
  /** The runtime that loads the format. */
  readonly program: string;
} & (Compared | NotCompared);

interface Compared {
  readonly outcome: 'same' | 'differs';
  /** The number of prompts that were compared. */
  readonly questions: number;
  /** Number of generated tokens that were compared. */
  readonly tokens: number;
  /** Number of positions where the runtime chose a different token that ties with Thaw's within rounding error. */
  readonly ties: number;
  /** The largest difference between a token's log probability in Thaw and in the runtime. */
  readonly largestDifference: number;
  /** The first difference for each prompt that has one. */
  readonly differences: readonly Difference[];
}

interface NotCompared {
  /** unchecked: the runtime is missing or was killed. failed: the runtime cannot run the export. */
  readonly outcome: 'unchecked' | 'failed';
  readonly reason: string;
}

export interface Difference {
  /** The prompt's number in questions.json, starting at 1. */
  readonly question: number;
  /** The source of the difference. `ends` means that the runtime and Thaw stop generating at different tokens. */
  readonly fault: 'template' | 'tokenizer' | 'weights' | 'ends';
  /**
   * 1-based position of the first differing token: in the prompt for template and tokenizer, otherwise in the output.
   */
  readonly place: number;
  /** The runtime's token at that position, or null. */
  readonly found: number | null;
  /** Thaw's token at that position, or null. */
  readonly expected: number | null;
  readonly message: string;
}
