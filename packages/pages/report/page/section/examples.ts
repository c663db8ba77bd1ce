// Report section with a few of a detector's correct predictions, which the worst mistakes alone would misrepresent.

import { markup } from '../../../markup.ts';
import { note, type Section } from '../../../parts.ts';
import type { PageData } from '../page-data.ts';
import { thumbnailMarkup } from './thumbnail.ts';

export function examplesSection({ examples = [] }: PageData): readonly Section[] {
  if (examples.length === 0) return [];
  const cards = examples.map(
    ({ id, thumbnail }) => markup`<li>${thumbnailMarkup(thumbnail, `test image ${id}`)}<p class="file">${id}</p></li>`,
  );
  const about = 'The first test images without an error. Ground truth is white and predictions are colored.';
  return [
    {
      id: 'examples',
      title: 'Correct predictions',
      body: [note(about), markup`<ul class="mistakes large">${cards}</ul>`],
    },
  ];
}
