// Report section with the samples of all splits whose labels a cross-validated probe doubts most.

import { sumOf } from '@thaw/common/data/sum.ts';
import { countText, groupedText } from '@thaw/common/text/number-text.ts';
import type { SuspiciousLabel } from '@thaw/results/report.ts';
import { modalityOf } from '@thaw/tasks/tasks.ts';
import { type Markup, markup } from '../../../markup.ts';
import { note, type Section } from '../../../parts.ts';
import type { PageData } from '../page-data.ts';
import type { Thumbnail } from '../thumbnails.ts';
import { thumbnailMarkup } from './thumbnail.ts';

export function labelReviewSection({ report, job, suspectThumbnails = [] }: PageData): Section[] {
  const { labelReview, samples } = report;
  if (!labelReview) return [];
  const frame = { id: 'label-review', title: 'Suspicious labels' };
  const { skipped, scored, suspicious, listed, table, hasOnlyIds } = labelReview;
  if (skipped !== undefined) return [{ ...frame, body: note(`The labels were not checked: ${skipped}.`) }];
  const { noun } = modalityOf(job.task);
  const method = `A linear probe on frozen features scored ${countText(sumOf(Object.values(scored)), noun)}, each without having seen it or its group.`;
  const finding =
    suspicious === 0
      ? 'It agrees with every label.'
      : `It prefers another class for ${groupedText(suspicious)} of them. The most suspicious come first: look at each, because a hard ${noun} is suspicious too.`;
  const unscored = Object.entries(scored).flatMap(([split, count]) => {
    const rest = (samples[split] ?? 0) - count;
    return rest > 0 ? [`${groupedText(rest)} in ${split}`] : [];
  });
  const usage = hasOnlyIds
    ? `It identifies each ${noun} only by its ID, so correct the labels in the dataset itself.`
    : 'Correct its label column, and use it as the dataset of a new run.';
  const body = [
    note(`${method} ${finding}`),
    listed.length > 0
      ? markup`<ul class="mistakes">${listed.map((one, i) => card(one, noun, suspectThumbnails[i]))}</ul>`
      : null,
    unscored.length > 0
      ? note(
          `Not scored: ${unscored.join(', ')}. The job has not computed their frozen features, or their class has no other group. ` +
            'The worst mistakes cover the whole test set.',
        )
      : null,
    note(`${table}, in the same folder as this page, has the whole ranking. ${usage}`),
  ];
  return [{ ...frame, body }];
}

function card(
  { split, id, label, suggestion, margin }: SuspiciousLabel,
  noun: string,
  thumbnail: Thumbnail | undefined,
): Markup {
  return markup`<li>${thumbnailMarkup(thumbnail, `${split} ${noun} ${id}`)}<p>labeled <b class="wrong">${label}</b><br>more likely <b>${suggestion}</b></p><p class="sure">margin ${margin.toFixed(2)}</p><p class="file">${split}: ${id}</p></li>`;
}
