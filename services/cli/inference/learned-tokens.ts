// Shows rows of conversations as the model reads them, signs and all, with the tokens that it learns in colour.

import { answerEnds, type ChatSettings } from '@thaw/common/modalities/texts/text-settings.ts';
import type { Mask } from '@thaw/common/objectives/label.ts';
import { plural } from '@thaw/common/text/number-text.ts';
import { type Markup, markup } from '@thaw/pages/markup.ts';

export const learnedStyle = `
.mistakes.talks{grid-template-columns:repeat(auto-fill,minmax(min(440px,100%),1fr))}
.talks blockquote{max-height:none;font-family:ui-monospace,monospace;color:var(--muted)}
mark{color:var(--text);background:color-mix(in srgb,var(--good) 28%,transparent);border-bottom:2px solid var(--good)}`;

export const learnedLegend = markup` The model reads all tokens, and learns only <mark>these</mark>: its answers, each with the signs that end it.`;

export interface Spelling {
  /** Turns tokens into text, with their signs. */
  readonly spell: (ids: readonly number[]) => string;
  readonly chat: ChatSettings;
}

interface Run {
  readonly ids: number[];
  readonly isLearned: boolean;
}

/** The conversations of a row, and how much of them is learned, in words. */
export function learnedTokens(row: Uint8Array, mask: Mask, spelling: Spelling): { seen: Markup; text: string } {
  const ids = new Int32Array(Uint8Array.from(row).buffer);
  const conversations: Run[][] = [];
  for (const [place, id] of ids.entries()) {
    if (id < 0) continue;
    if ((ids[place - 1] ?? -1) < 0) conversations.push([]);
    const runs = conversations.at(-1) as Run[];
    const isLearned = mask.classes[place] === 1;
    if (runs.at(-1)?.isLearned !== isLearned) runs.push({ ids: [], isLearned });
    runs.at(-1)?.ids.push(id);
  }
  const learned = mask.classes.filter((one) => one === 1).length;
  const text = `${learned} of ${plural(ids.filter((id) => id >= 0).length, 'token')} ${learned === 1 ? 'is' : 'are'} learned`;
  return { seen: markup`${conversations.map((runs) => quoted(runs, spelling))}`, text };
}

function quoted(runs: readonly Run[], { spell, chat }: Spelling): Markup {
  const parts = runs.map(({ ids, isLearned }, i) => {
    // Some tokenizers drop the space with which a text begins, so a run is spelled behind the one before it.
    const before = runs[i - 1]?.ids ?? [];
    const text = spell([...before, ...ids]).slice(spell(before).length);
    return isLearned ? markup`<mark>${text}</mark>` : text;
  });
  const last = runs.at(-1);
  const isCut = last?.isLearned && chat.end !== null && !answerEnds(chat).includes(last.ids.at(-1) as number);
  const warning = isCut ? markup` <b class="wrong">cut off: the end of this answer is not learned</b>` : '';
  return markup`<blockquote>${parts}${warning}</blockquote>`;
}
