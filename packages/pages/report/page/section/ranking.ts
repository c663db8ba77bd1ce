// Report section on the order in which blocks were unfrozen, with the norms that determined it. Only jobs that rank
// blocks have it.

import { countText, shortText } from '@thaw/common/text/number-text.ts';
import type { RankedBlock } from '@thaw/tasks/evaluation/measurements.ts';
import { note, numberColumn, type Section, tableMarkup } from '../../../parts.ts';
import type { PageData } from '../page-data.ts';

export function rankingSection({ report: { ranking } }: PageData): readonly Section[] {
  if (!ranking) return [];
  const table = tableMarkup<RankedBlock>({
    caption: 'Blocks in unfreezing order',
    rows: ranking.blocks,
    columns: [
      { title: 'block', cell: ({ block }) => block },
      numberColumn('gradient / weights', ({ ratio }) => ratio, shortText),
      numberColumn('gradient norm', ({ gradient }) => gradient, shortText),
      numberColumn('weight norm', ({ weights }) => weights, shortText),
    ],
  });
  const about = `The L2 norms of each block's mean gradient and weights were measured once on ${countText(ranking.samples, 'training sample')}, using the best weights before the first stage that trains ranked blocks. The block with the largest ratio is unfrozen first.`;
  return [{ id: 'ranking', title: 'Unfreezing order', body: [note(about), table] }];
}
