// Renders tokenized conversations, including special tokens, and highlights the tokens that count toward the loss.

import type { Mask } from '@thaw/common/labels/label.ts';
import { plural } from '@thaw/common/text/number-text.ts';
import { type Markup, markup } from '@thaw/pages/markup.ts';
import { type ChatSettings, stopTokensOf } from '@thaw/tasks/modalities/texts/text-settings.ts';

export const lossMaskStyle = `
.mistakes.talks{grid-template-columns:repeat(auto-fill,minmax(min(440px,100%),1fr))}
.talks blockquote{max-height:none;font-family:ui-monospace,monospace;color:var(--muted)}
mark{color:var(--text);background:color-mix(in srgb,var(--good) 28%,transparent);border-bottom:2px solid var(--good)}`;

export const lossMaskLegend = markup` The model reads all tokens, but the loss covers only <mark>these</mark>: the assistant replies and their end-of-turn tokens.`;

export interface ChatDecoder {
  /** Decodes tokens, keeping special tokens. */
  readonly spell: (ids: readonly number[]) => string;
  readonly chat: ChatSettings;
}

/** Consecutive tokens that are all included in the loss (`isLearned`) or all masked. */
interface Run {
  readonly ids: number[];
  readonly isLearned: boolean;
}

/** Renders the conversations of a packed sequence, with a count of the tokens in the loss. */
export function lossMaskMarkup(row: Uint8Array, mask: Mask, decoder: ChatDecoder): { seen: Markup; text: string } {
  const ids = new Int32Array(Uint8Array.from(row).buffer);
  const conversations: Run[][] = [];
  for (const [position, id] of ids.entries()) {
    if (id < 0) continue;
    if ((ids[position - 1] ?? -1) < 0) conversations.push([]);
    const runs = conversations.at(-1) as Run[];
    const isLearned = mask.classes[position] === 1;
    if (runs.at(-1)?.isLearned !== isLearned) runs.push({ ids: [], isLearned });
    runs.at(-1)?.ids.push(id);
  }
  const learned = mask.classes.filter((one) => one === 1).length;
  const text = `loss on ${learned} of ${plural(ids.filter((id) => id >= 0).length, 'token')}`;
  return { seen: markup`${conversations.map((runs) => quoted(runs, decoder))}`, text };
}

function quoted(runs: readonly Run[], { spell, chat }: ChatDecoder): Markup {
  const parts = runs.map(({ ids, isLearned }, i) => {
    // Some tokenizers drop a leading space, so each run is decoded together with the previous one.
    const before = runs[i - 1]?.ids ?? [];
    const text = spell([...before, ...ids]).slice(spell(before).length);
    return isLearned ? markup`<mark>${text}</mark>` : text;
  });
  const last = runs.at(-1);
  // Many templates write a newline after the end-of-turn token.
  const isCut = last?.isLearned && chat.end !== null && !stopTokensOf(chat).some((id) => last.ids.includes(id));
  const warning = isCut ? markup` <b class="wrong">truncated: the end of this reply is not trained on</b>` : '';
  return markup`<blockquote>${parts}${warning}</blockquote>`;
}
