// Continues the beginnings of held-out texts with the current weights, or answers held-out questions, for people to
// read beside the figures of a model that writes.

import { answerEnds, quotedTokens, type TextSettings } from '@thaw/common/modalities/texts/text-settings.ts';
import { keyedStream } from '@thaw/common/random/stream.ts';
import type { Completion } from '@thaw/proto/gen/thaw/v1/Completion.ts';
import type { ProgressBoard } from '../comms/progress-board.ts';
import type { EngineModel } from '../engine/engine.ts';
import { usualChoice } from './choose-token.ts';
import { writeTokens } from './write-tokens.ts';

/** How many tokens are written after the beginning of a text, which has no end. */
const completionTokens = 48;

export interface Prompts {
  readonly prompts: readonly { readonly tokens: readonly number[] }[];
  /** The job's seed: the same tokens are drawn before and after training where the model finds them equally likely. */
  readonly seed: number;
  /** How texts become rows. Where the prompts are questions, answers are written to their end. */
  readonly settings: TextSettings;
  /** This member's index; members take the prompts in turn. */
  readonly self: number;
  readonly members: number;
  /** Told of each token: a long answer takes longer than a trainer may do without a sign of progress. */
  readonly board: Pick<ProgressBoard, 'tick'>;
  /** Called after each token; throws where the work is no longer wanted. */
  readonly checkpoint: () => Promise<void>;
}

export async function completePrompts(model: EngineModel, asked: Prompts): Promise<Completion[]> {
  const { prompts, seed, settings, self, members, board, checkpoint } = asked;
  const most = settings.chat ? quotedTokens(settings) : completionTokens;
  const ends = settings.chat ? answerEnds(settings.chat) : [];
  const completions: Completion[] = [];
  for (const [prompt, { tokens: given }] of prompts.entries()) {
    if (prompt % members !== self) continue;
    const stream = keyedStream(seed, 'generate', prompt);
    const tokens: number[] = [];
    for (const token of writeTokens(model, given, { ...usualChoice, tokens: most, stream })) {
      tokens.push(token);
      board.tick(0);
      await checkpoint();
      if (ends.includes(token)) break;
    }
    completions.push({ prompt, tokens });
  }
  return completions;
}
