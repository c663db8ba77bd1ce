// Generates example completions with the current weights, to show next to a language model's metrics. The prompts are
// prefixes of held-out texts, or held-out questions.

import { keyedStream } from '@thaw/common/random/stream.ts';
import type { EngineModel } from '@thaw/engine/engine.ts';
import { generateTokens } from '@thaw/engine/text-generation/generate-tokens.ts';
import { defaultSampling } from '@thaw/engine/text-generation/sample-token.ts';
import type { Completion } from '@thaw/proto/gen/thaw/v1/Completion.ts';
import { quotedTokens, stopTokensOf, type TextSettings } from '@thaw/tasks/modalities/texts/text-settings.ts';
import type { ProgressBoard } from '../link/progress-board.ts';

/** Number of tokens to generate for a plain-text prompt, which has no natural end. */
const completionTokens = 48;

export interface Prompts {
  readonly prompts: readonly { readonly tokens: readonly number[] }[];
  /** The job's seed, so that the same random numbers are used for sampling before and after training. */
  readonly seed: number;
  /** Tokenization settings. For chat prompts, generation continues to the end of the answer. */
  readonly settings: TextSettings;
  /** This member's index; prompts are assigned round-robin. */
  readonly rank: number;
  readonly members: number;
  /** Ticked for each token, because a long answer would otherwise exceed the trainer's progress timeout. */
  readonly board: Pick<ProgressBoard, 'tick'>;
  /** Cancellation point, called after each token; throws if the work was superseded. */
  readonly checkCanceled: () => Promise<void>;
}

export async function completePrompts(model: EngineModel, request: Prompts): Promise<Completion[]> {
  const { prompts, seed, settings, rank, members, board, checkCanceled } = request;
  const maxNewTokens = settings.chat ? quotedTokens(settings) : completionTokens;
  const stopTokens = settings.chat ? stopTokensOf(settings.chat) : [];
  const completions: Completion[] = [];
  for (const [prompt, { tokens: promptTokens }] of prompts.entries()) {
    if (prompt % members !== rank) continue;
    const stream = keyedStream(seed, 'generate', prompt);
    const tokens: number[] = [];
    for (const token of generateTokens(model, promptTokens, { ...defaultSampling, tokens: maxNewTokens, stream })) {
      tokens.push(token);
      board.tick(0);
      await checkCanceled();
      if (stopTokens.includes(token)) break;
    }
    completions.push({ prompt, tokens });
  }
  return completions;
}
