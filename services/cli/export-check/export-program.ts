// What a program that opens an export is asked, and what it has to say. It applies the export's template and tokenizer
// by its own code, as it does for its users: it never gets tokens from Thaw.

import type { Format } from '@thaw/common/results/formats.ts';
import type { HeldOutQuestion } from '@thaw/common/results/held-out-questions.ts';
import type { ResultFiles } from '@thaw/common/results/result-files.ts';
import type { Likeliest } from '@thaw/trainer/generation/likeliest-tokens.ts';

export interface ExportProgram {
  readonly format: Format;
  readonly name: string;
  /** What has to be there, as the end of "found no …". */
  readonly needs: string;
  /** The files that a result has with this export. */
  files(files: ResultFiles): readonly string[];
  /**
   * Answers the questions, always with the likeliest token. Returns null where the program is missing. Throws
   * ExportDiffers where it does not answer, and OutOfMemory.
   */
  ask(asking: Asking): Promise<readonly ProgramAnswer[] | null>;
}

export interface Asking {
  readonly files: ResultFiles;
  readonly questions: readonly AskedQuestion[];
  /** How many tokens question and answer have together at most. */
  readonly places: number;
  /** How many of the likeliest tokens are wanted at each place. */
  readonly listed: number;
  /** An empty folder that only this user reads, which is removed afterwards. */
  readonly folder: string;
  readonly env: NodeJS.ProcessEnv;
  readonly signal: AbortSignal;
}

export interface AskedQuestion {
  /** A conversation, or the beginning of a text. */
  readonly asked: NonNullable<HeldOutQuestion['turns']> | string;
  /** Most tokens of the answer. Where the program's question has more tokens than Thaw's, fewer may have a place. */
  readonly tokensMax: number;
}

export interface ProgramAnswer {
  /** What the program's template has written of the conversation, or the beginning of the text. */
  readonly text: string;
  /** The tokens that the network got. */
  readonly question: readonly number[];
  /** The tokens that it wrote, with the one that ends them. */
  readonly answer: readonly number[];
  /** One list for each token of the answer; an empty one where the program does not tell. */
  readonly likeliest: readonly Likeliest[];
  /** Whether the program took the last token for the end; null where it does not tell. */
  readonly isEnded: boolean | null;
}
