// Report section with thumbnails of the most confident test errors. These often reveal wrong labels, outliers or
// overlapping classes.

import { countText, shareText } from '@thaw/common/text/number-text.ts';
import { metricsSummary } from '@thaw/results/metric-text.ts';
import type { WorstMistake } from '@thaw/tasks/evaluation/test-details.ts';
import { modalityOf } from '@thaw/tasks/tasks.ts';
import { type Markup, markup } from '../../../markup.ts';
import { note, type Section } from '../../../parts.ts';
import type { PageData } from '../page-data.ts';
import type { Thumbnail } from '../thumbnails.ts';
import { thumbnailMarkup } from './thumbnail.ts';

export function mistakesSection({ report: { test }, job, thumbnails }: PageData): Section {
  const { noun, windows, canBeInline } = modalityOf(job.task);
  const { worstMistakes, count, accuracy } = test;
  const isFlawless = test.operatingPoint?.precision === 1 && test.operatingPoint.recall === 1;
  const wrong = accuracy === undefined ? (isFlawless ? 0 : null) : count - Math.round(count * accuracy);
  const areLabelled = worstMistakes.every(({ truth }) => truth !== undefined);
  const areMarked = !areLabelled && worstMistakes.some(({ prediction }) => prediction !== undefined);
  const areLarge = areMarked || thumbnails.some(({ kind }) => kind === 'asked');
  const missingThumbnails = thumbnails.filter(({ kind }) => kind === 'none').length;
  const body = [
    note(
      introduction({
        wrong,
        shown: worstMistakes.length,
        noun,
        areLabelled,
        areMarked: areMarked && !windows && !canBeInline,
      }),
    ),
    markup`<ul class="${areLarge ? 'mistakes large' : 'mistakes'}">${worstMistakes.map((mistake, i) => card(mistake, `test ${noun} ${mistake.id}`, thumbnails[i]))}</ul>`,
    missingThumbnails > 0
      ? note(`${countText(missingThumbnails, noun)} could not be displayed; the reason is shown instead.`)
      : null,
  ];
  return { id: 'mistakes', title: 'Worst mistakes', body: worstMistakes.length === 0 ? body.slice(0, 1) : body };
}

interface Shown {
  /** Number of misclassified test samples; null if the task has no accuracy. */
  readonly wrong: number | null;
  readonly shown: number;
  readonly noun: string;
  /** Whether every mistake has a ground-truth label that can be shown as text. */
  readonly areLabelled: boolean;
  /** Whether the images have ground-truth and prediction overlays. */
  readonly areMarked: boolean;
}

function introduction({ wrong, shown, noun, areLabelled, areMarked }: Shown): string {
  if (areMarked)
    return `Ground truth is white and predictions are colored: look for missing or wrong labels, and unusual ${noun}s.`;
  if (!areLabelled) return `The ${noun}s that the model predicted worst: look for outliers.`;
  if (wrong === null) return `The predictions with the largest errors: look for wrong labels and unusual ${noun}s.`;
  if (wrong === 0) return 'The model made no mistake on the test set.';
  const all = `The model is wrong on ${countText(wrong, 'test sample')}.`;
  if (shown === 0) return `${all} The trainers did not report which.`;
  const which =
    shown === wrong ? 'The most confident errors come first' : `These are ${shown} of the most confident errors`;
  return `${all} ${which}: look for wrong labels, unusual ${noun}s and overlapping classes.`;
}

function verdict({ truth, prediction, figures = {} }: WorstMistake, thumbnail: Thumbnail | undefined): Markup {
  if (truth === undefined) return markup`<p>${prediction ?? metricsSummary(figures)}</p>`;
  if (thumbnail?.kind === 'asked')
    return markup`<p>expected: <b>${truth}</b><br>predicted: <b class="wrong">${prediction ?? ''}</b></p>`;
  return markup`<p><b>${truth}</b><br>predicted as <b class="wrong">${prediction ?? ''}</b></p>`;
}

function card(mistake: WorstMistake, altText: string, thumbnail: Thumbnail | undefined): Markup {
  const { id, probability } = mistake;
  const confidence =
    probability === undefined ? null : markup`<p class="sure">${shareText(probability)} confidence</p>`;
  return markup`<li>${thumbnailMarkup(thumbnail, altText)}${verdict(mistake, thumbnail)}${confidence}<p class="file">${id}</p></li>`;
}
