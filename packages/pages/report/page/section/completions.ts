// Report section with the model's generations for held-out prompts, before and after training.

import type { Completion } from '@thaw/results/report.ts';
import { type Markup, markup } from '../../../markup.ts';
import { note, type Section } from '../../../parts.ts';
import type { PageData } from '../page-data.ts';

export function completionsSection({ report: { task, completions = [] } }: PageData): readonly Section[] {
  if (completions.length === 0) return [];
  const promptNoun = task === 'chat' ? 'questions' : 'prompts';
  const about = `The ${promptNoun} are from the test set. Tokens are sampled as in thaw generate.`;
  return [{ id: 'completions', title: 'Sample generations', body: [note(about), ...completions.map(comparison)] }];
}

function comparison({ prompt, before, after }: Completion): Markup {
  const generation = (when: string, text: string): Markup =>
    markup`<div><h3>${when}</h3><blockquote>${text}</blockquote></div>`;
  return markup`<h3>prompt</h3><blockquote><b>${prompt}</b></blockquote><div class="compared">${generation('before training', before)}${generation('after training', after)}</div>`;
}
