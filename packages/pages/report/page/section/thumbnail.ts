// A thumbnail inside the page, or the reason why there is none.

import { type Markup, markup } from '../../../markup.ts';
import type { Thumbnail } from '../thumbnails.ts';

export function thumbnailMarkup(thumbnail: Thumbnail | undefined, altText: string): Markup {
  if (thumbnail?.kind === 'quoted') return markup`<blockquote>${thumbnail.text}</blockquote>`;
  if (thumbnail?.kind === 'asked') {
    const { question, before, found, after } = thumbnail;
    return markup`<blockquote><b>${question}</b>\n${before}<mark>${found}</mark>${after}</blockquote>`;
  }
  if (thumbnail?.kind !== 'made') {
    return markup`<div class="picture"><span>no image: ${thumbnail?.reason ?? 'no thumbnail was created'}</span></div>`;
  }
  const { jpeg, width, height } = thumbnail;
  const data = Buffer.from(jpeg).toString('base64');
  return markup`<div class="picture"><img src="data:image/jpeg;base64,${data}" width="${width}" height="${height}" alt="${altText}"></div>`;
}
