// Renders a page that lists detected action segments and plays the videos at each. Videos are linked, not embedded.
// Pure.

import { plural } from '@thaw/common/text/number-text.ts';
import { type Markup, markup } from '../markup.ts';
import { sectionMarkup } from '../parts.ts';
import { sortScript } from '../sort-script.ts';
import { standalonePage } from '../standalone-page.ts';
import { playerScript } from './player-script.ts';
import { timelineScript } from './timeline-script.ts';
import { idOf, videoSection } from './video-section.ts';
import type { VideoSegments } from './video-segments.ts';

const colors = [1, 2, 3, 4, 5, 6] as const;

/**
 * CSS of the action segments page: the table is next to the video (below it on phones), and the timeline spans the
 * page.
 */
export const segmentsStyle = `
[hidden]{display:none!important}
.videos{position:static}
.videos li{color:var(--muted)}
kbd{font:inherit;border:1px solid var(--rule);border-radius:4px;padding:0 .35em;background:var(--card)}
.watched{display:grid;gap:1rem 1.5rem;grid-template-columns:minmax(0,1.7fr) minmax(0,1fr);grid-template-areas:"name name" "player listed" "steered steered"}
.watched h2{grid-area:name;margin:0;overflow-wrap:anywhere}
.player{grid-area:player}
.player video{display:block;width:100%;aspect-ratio:16/9;max-height:70vh;background:#000;border-radius:6px}
.unplayed{border-left:3px solid var(--bad);background:var(--card);padding:.6rem 1rem;margin-top:.5rem;font-size:.92rem;overflow-wrap:anywhere}
.steered{grid-area:steered;min-width:0}
.steering{display:flex;flex-wrap:wrap;gap:.5rem 1.5rem;align-items:center;font-size:.92rem}
.steering label{display:flex;align-items:center;gap:.5rem;white-space:nowrap}
.steering output{color:var(--muted);font-variant-numeric:tabular-nums;white-space:nowrap}
.steering input{accent-color:var(--accent);width:9rem}
.steering button{font:inherit;color:inherit;background:var(--card);border:1px solid var(--rule);border-radius:6px;padding:.3rem .8rem;cursor:pointer}
.steering button:hover{border-color:var(--accent)}
.playing{min-height:1.5em;margin:.35rem 0;font-size:.92rem;overflow:hidden;text-overflow:ellipsis;white-space:nowrap}
.line{--names:clamp(9rem,16vw,13rem);overflow:auto;max-height:60vh;border:1px solid var(--rule);border-radius:6px;overscroll-behavior-x:contain}
.long{position:relative;width:calc(var(--names) + (100% - var(--names))*var(--zoom,1));cursor:pointer;user-select:none}
.long:focus-visible{outline:0}
.line:has(.long:focus-visible){outline:2px solid var(--accent);outline-offset:2px}
.track{display:grid;grid-template-columns:var(--names) minmax(0,1fr);border-top:1px solid var(--rule)}
.track:first-child{border:0;position:sticky;top:0;z-index:3;background:var(--page)}
.track b{position:sticky;left:0;z-index:2;background:var(--page);border-right:1px solid var(--rule);padding:0 .6rem;font-size:.85rem;font-weight:400;line-height:1.75rem;overflow:hidden;text-overflow:ellipsis;white-space:nowrap}
.scale{position:relative;height:1.5rem;overflow:hidden}
.scale span{position:absolute;bottom:0;padding-left:.3rem;border-left:1px solid var(--grid);color:var(--muted);font-size:.75rem;line-height:1.3rem;font-variant-numeric:tabular-nums}
.lane{position:relative;height:1.75rem;overflow:hidden}
.lane i{position:absolute;top:.35rem;height:1.05rem;min-width:4px;border-radius:2px;background:currentColor;box-shadow:inset -1px 0 var(--page)}
.checked .lane{height:2.2rem}
.checked .track b{line-height:2.2rem}
.checked .lane .found{top:.85rem}
.lane .truth{top:.3rem;height:.35rem;background:var(--text)}
.lane .chosen{outline:2px solid var(--text);outline-offset:1px;z-index:1}
${colors.map((i) => `.stripe-${i}{color:var(--c${i})}`).join('')}
.over{position:absolute;inset:0 0 0 var(--names);pointer-events:none;overflow:hidden}
.head{position:absolute;top:0;bottom:0;width:2px;margin-left:-1px;background:var(--bad);z-index:1}
.listed{grid-area:listed;contain:size;overflow:auto;position:relative}
.listed .scroll{max-height:none;overflow:visible}
.listed tbody tr{cursor:pointer}
.listed tbody tr:hover{background:var(--card)}
.listed tbody button{all:unset;cursor:pointer;color:var(--accent);font-weight:400}
.listed tbody button:focus-visible{outline:2px solid var(--accent)}
.listed .now{background:var(--band-1)}
.listed [aria-current]{box-shadow:inset 3px 0 var(--accent)}
@media (max-width:760px){
.watched{display:block}
.watched>*{margin-bottom:.75rem}
.player{position:sticky;top:0;z-index:4;background:var(--page)}
.player video{max-height:40vh}
.line{--names:0px}
.track b{border:0;width:max-content;max-width:80vw;line-height:1.3rem;grid-column:1/-1;padding:0 .4rem}
.checked .track b{line-height:1.3rem}
.track .scale,.track .lane{grid-column:1/-1}
.listed{contain:none;max-height:60vh}
.steering{gap:.4rem 1rem}
.steering input{width:6.5rem}
}
@media print{.steering,.unplayed,video{display:none}.listed{contain:none;max-height:none;overflow:visible}}
`;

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
