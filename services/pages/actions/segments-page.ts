// Renders a page that lists detected action segments and plays the videos at each. Videos are linked, not embedded.
// Pure.

import { plural } from '@thaw/common/text/number-text.ts';
import { type Markup, markup } from '../markup.ts';
import { sectionMarkup } from '../parts.ts';
import { sortScript } from '../sort-script.ts';
import { standalonePage } from '../standalone-page.ts';
import { playerScript } from './player-script.ts';
import { segmentsStyle } from './segments-style.ts';
import { timelineScript } from './timeline-script.ts';
import { idOf, videoSection } from './video-section.ts';
import type { VideoSegments } from './video-segments.ts';

/** Returns the HTML document. `title` is the model's name. */
export function segmentsPage(title: string, videos: readonly VideoSegments[]): string {
  const withSegments = videos.filter(({ moments, truths = [] }) => moments.length + truths.length > 0);
  const empty = videos.filter((one) => !withSegments.includes(one));
  const segmentCountText = plural(
    videos.reduce((sum, { moments }) => sum + moments.length, 0),
    'action segment',
  );
  const links = withSegments.map(({ video, moments }, index) => {
    return markup`<li><a href="#${idOf(index)}">${video.name}</a> ${moments.length}</li>`;
  });
  const body = markup`<header><h1>${title}</h1><p class="lead">${segmentCountText} in ${plural(videos.length, 'video')}</p></header>
${withSegments.length > 1 ? markup`<nav class="videos" aria-label="Videos"><ul>${links}</ul></nav>` : null}
<main>${withSegments.map(videoSection)}${empty.length > 0 ? emptySection(empty) : null}</main>
<footer>Keys: <kbd>N</kbd> and <kbd>P</kbd> go to the next and the previous segment, <kbd>+</kbd> and <kbd>−</kbd> zoom. The
arrow keys step through the rows of the table; on the timeline they move by five seconds, and the space bar plays and pauses.</footer>`;
  return standalonePage({
    title: `${title}: action segments`,
    body,
    style: segmentsStyle,
    script: sortScript + timelineScript + playerScript,
    // A user-selected file plays from a blob URL; 'self' covers a page hosted next to its videos.
    more: ["media-src 'self' file: blob:"],
  });
}

function emptySection(videos: readonly VideoSegments[]): Markup {
  const names = videos.map(({ video }) => markup`<li>${video.name}</li>`);
  return sectionMarkup({ id: 'empty', title: 'Videos without detections', body: markup`<ul>${names}</ul>` });
}
