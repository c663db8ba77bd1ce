// Describes the result of a head search, for the terminal, the report and the model card.

import { plural, shareText } from '@thaw/common/text/number-text.ts';
import { isSameCandidate } from '@thaw/graph/head-search/candidates.ts';
import type { ChosenHead } from '@thaw/tasks/evaluation/measurements.ts';

export function chosenHeadText(head: ChosenHead): string {
  const { cut, pooling, samples, candidates } = head;
  const [usual] = candidates;
  const chosen = candidates.find((one) => isSameCandidate(one, head));
  const depth = cut === usual?.cut ? 'the whole backbone' : `the backbone up to ${cut}`;
  const result = `a cross-validated probe scores ${shareText(chosen?.score ?? 0)} on ${plural(samples, 'clip')}`;
  const comparison =
    chosen === usual
      ? 'and no other candidate is clearly better'
      : `against ${shareText(usual?.score ?? 0)} for ${usual?.pooling} pooling on the whole backbone`;
  return `${pooling} pooling on ${depth}; ${result}, ${comparison}`;
}
