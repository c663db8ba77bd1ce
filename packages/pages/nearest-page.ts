// The page of `thaw nearest`: each query next to its nearest neighbors.

import { groupedText } from '@thaw/common/text/number-text.ts';
import { type Markup, markup } from './markup.ts';
import { note } from './parts.ts';
import { thumbnailMarkup } from './report/page/section/thumbnail.ts';
import type { Thumbnail } from './report/page/thumbnails.ts';
import { standalonePage } from './standalone-page.ts';

export interface ShownSample {
  /** Null for a literal text query. */
  readonly id: string | null;
  readonly thumbnail: Thumbnail;
}

export interface ShownQuery {
  readonly query: ShownSample;
  readonly nearest: readonly (ShownSample & { readonly similarity: number })[];
}

export interface NearestPage {
  /** The embeddings file. */
  readonly name: string;
  /** The model that produced the embeddings. */
  readonly model: string;
  /** The word for a sample, such as `image`. */
  readonly noun: string;
  /** Number of samples in the embeddings file. */
  readonly count: number;
  readonly queries: readonly ShownQuery[];
  /** Total number of queries, including those that do not fit on the page. */
  readonly queryCount: number;
}

const style = `
.nearest section{display:grid;grid-template-columns:var(--query) minmax(0,1fr);gap:1rem 2rem;padding:1.25rem 0;--query:160px}
.nearest section.texts{--query:280px}
.nearest h2{font-size:.9rem;line-height:1.35;margin:0;overflow-wrap:anywhere}
.nearest ol{margin:0}
.nearest b{font-variant-numeric:tabular-nums}
.nearest blockquote{font-size:.9rem;unicode-bidi:plaintext}
.query .picture,.query blockquote{border:2px solid var(--accent)}
@media (max-width:700px){.nearest section{grid-template-columns:minmax(0,1fr)}.query .picture{max-width:160px}}`;

export function nearestPage({ name, model, noun, count, queries, queryCount }: NearestPage): string {
  const sampleCountText = `${groupedText(count)} ${noun}${count === 1 ? '' : 's'}`;
  const truncationNote =
    queryCount > queries.length
      ? note(`The first ${queries.length} of ${groupedText(queryCount)} queries are shown.`)
      : null;
  const body = markup`<header><p class="kind">Thaw</p><h1>Nearest ${noun}s</h1>
<p class="lead">Searched ${sampleCountText} in <code>${name}</code>, embedded with <code>${model}</code>. Scores are cosine similarities; 1 is the closest possible match.</p>${truncationNote}</header>
<main class="nearest">${queries.map((query, i) => queryMarkup(query, { noun, number: i + 1 }))}</main>`;
  return standalonePage({ title: `Nearest ${noun}s in ${name}`, body, style });
}

function queryMarkup({ query, nearest }: ShownQuery, { noun, number }: { noun: string; number: number }): Markup {
  const areTexts = query.thumbnail.kind === 'quoted';
  const shown = ({ id, thumbnail }: ShownSample): Markup => thumbnailMarkup(thumbnail, `${noun} ${id}`);
  const cards = nearest.map(
    (one) => markup`<li>${shown(one)}<p><b>${one.similarity.toFixed(3)}</b></p><p class="file">${one.id}</p></li>`,
  );
  const list =
    cards.length > 0
      ? markup`<ol class="mistakes${areTexts ? ' large' : ''}">${cards}</ol>`
      : note(`The file contains no other ${noun}.`);
  return markup`<section class="${areTexts ? 'texts' : 'pictures'}" aria-labelledby="query-${number}"><div class="query">${shown(query)}<h2 id="query-${number}">Query ${number}</h2><p class="file">${query.id}</p></div>${list}</section>\n`;
}
