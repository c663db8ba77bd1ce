// Report section on near-duplicates across splits, a form of data leakage that inflates the metrics.

import { countText, groupedText } from '@thaw/common/text/number-text.ts';
import type { NearDuplicate } from '@thaw/results/report.ts';
import { modalityOf } from '@thaw/tasks/tasks.ts';
import { type Markup, markup } from '../../../markup.ts';
import { note, type Section } from '../../../parts.ts';
import type { PageData } from '../page-data.ts';
import { thumbnailMarkup } from './thumbnail.ts';

export function nearDuplicatesSection({ report, job, nearDuplicatePairs }: PageData): Section {
  const { noun } = modalityOf(job.task);
  const frame = { id: 'near-duplicates', title: 'Near-duplicates' };
  const { nearDuplicates: check, samples } = report;
  const isCompared = Object.values(check?.compared ?? {}).some((count) => count > 0);
  if (check === undefined || !isCompared) return { ...frame, body: note('Not checked.') };
  const { compared, found, listed, areLeftOut } = check;
  const comparedText = Object.entries(compared)
    .map(([set, count]) => `${groupedText(count)} of ${groupedText(samples[set] ?? 0)} in ${set}`)
    .join(', ');
  if (found.test + found.validation === 0)
    return { ...frame, body: note(`None among the ${noun}s compared: ${comparedText}.`) };
  const shown =
    nearDuplicatePairs.length > 0 && nearDuplicatePairs.length < found.test + found.validation
      ? ` The ${nearDuplicatePairs.length} most similar pairs are shown.`
      : '';
  const effect = areLeftOut
    ? `are near-duplicates of training ${noun}s, and were not scored`
    : `have a near-duplicate in another split, so these metrics overestimate the performance on new ${noun}s`;
  const about = `${countText(found.test, noun)} in the test set and ${found.validation} in the validation set ${effect}.`;
  const body = [
    note(`${about} Compared: ${comparedText}.${shown}`),
    markup`<ul class="mistakes">${nearDuplicatePairs.map((pair, i) => card(listed[i] as NearDuplicate, pair, noun))}</ul>`,
  ];
  return { ...frame, body };
}

function card(
  { set, id, other, likeness }: NearDuplicate,
  [one, second]: PageData['nearDuplicatePairs'][number],
  noun: string,
): Markup {
  return markup`<li>${thumbnailMarkup(one, `${set} ${noun} ${id}`)}${thumbnailMarkup(second, `${other.set} ${noun} ${other.id}`)}<p class="sure">${(likeness * 100).toFixed(2)} % similar</p><p class="file">${set}: ${id}</p><p class="file">${other.set}: ${other.id}</p></li>`;
}
