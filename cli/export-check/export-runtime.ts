// Interface to a third-party runtime that loads an export. The runtime applies the exported chat template and tokenizer
// itself, as it would for its users; it never receives tokens from Thaw.

import type { TopLogprobs } from '@thaw/engine/text-generation/top-logprobs.ts';
import type { Format } from '@thaw/graph/export-formats.ts';
import type { ResultFiles } from '@thaw/results/result-files.ts';
import type { HeldOutQuestion } from '@thaw/tasks/modalities/texts/held-out-questions.ts';

export interface ExportRuntime {
  readonly format: Format;
  readonly name: string;
  /** The runtime's prerequisite, phrased to complete "found no …". */
  readonly needs: string;
  /** Returns the files of this export. */
  files(files: ResultFiles): readonly string[];
  /**
   * Generates with greedy decoding. Returns null if the runtime is not installed. Throws ExportDiffers if it fails, or
   * OutOfMemory.
   */
  generate(request: RuntimeRequest): Promise<readonly RuntimeOutput[] | null>;
}

export interface RuntimeRequest {
  readonly files: ResultFiles;
  readonly questions: readonly RuntimePrompt[];
  /** Context length: maximum number of prompt and output tokens combined. */
  readonly contextLength: number;
  /** Number of top tokens to return per position. */
  readonly listed: number;
  /** An empty private folder, removed afterwards. */
  readonly folder: string;
  readonly env: NodeJS.ProcessEnv;
  readonly signal: AbortSignal;
}

export interface RuntimePrompt {
  /** A conversation or a text prompt. */
  readonly prompt: NonNullable<HeldOutQuestion['turns']> | string;
  /** Maximum number of new tokens. Fewer may fit if the runtime's prompt has more tokens than Thaw's. */
  readonly tokensMax: number;
}

export interface RuntimeOutput {
  /** The conversation as rendered by the runtime's template, or the text prompt. */
  readonly text: string;
  /** The prompt tokens. */
  readonly question: readonly number[];
  /** The generated tokens, including the stop token. */
  readonly answer: readonly number[];
  /** Top tokens for each generated position; empty if the runtime does not report them. */
  readonly likeliest: readonly TopLogprobs[];
  /** Whether the runtime treated the last token as a stop token; null if unknown. */
  readonly isEnded: boolean | null;
}
