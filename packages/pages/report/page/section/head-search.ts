// Report section on the choice of the backbone's depth and the head's pooling. Only jobs with a head search have it.

import { shareText } from '@thaw/common/text/number-text.ts';
import { isSameCandidate } from '@thaw/graph/head-search/candidates.ts';
import { chosenHeadText } from '@thaw/results/head-text.ts';
import type { HeadScore } from '@thaw/tasks/evaluation/measurements.ts';
import { note, numberColumn, type Section, tableMarkup } from '../../../parts.ts';
import type { PageData } from '../page-data.ts';

export function headSearchSection({ report: { head } }: Pick<PageData, 'report'>): readonly Section[] {
  if (!head) return [];
  const table = tableMarkup<HeadScore>({
    caption: 'Cross-validated accuracy, or average precision for tags, on training and validation clips',
    rows: head.candidates,
    columns: [
      { title: 'last layer', cell: ({ cut }) => cut },
      { title: 'pooling', cell: (one) => (isSameCandidate(one, head) ? `${one.pooling} (chosen)` : one.pooling) },
      numberColumn('score', ({ score }) => score, shareText),
    ],
  });
  return [{ id: 'head', title: 'Depth and pooling', body: [note(`The model uses ${chosenHeadText(head)}.`), table] }];
}
