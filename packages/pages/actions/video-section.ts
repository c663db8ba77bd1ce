// One video on the action segments page: a player, a timeline with a track per class, and a table of segments. The
// page's script draws the table's segments on the tracks.

import path from 'node:path';
import { timeText } from '@thaw/common/text/number-text.ts';
import { shellWord } from '@thaw/common/text/shell-word.ts';
import type { ActionSegment, PredictedSegment } from '@thaw/tasks/objectives/action-detection/action-segment.ts';
import { type Markup, markup } from '../markup.ts';
import { type Column, collapsible, note, sortableColumn, tableMarkup } from '../parts.ts';
import type { ShownVideo, VideoSegments } from './video-segments.ts';

/** Returns the anchor id of a video's section from its zero-based index. */
export const idOf = (index: number): string => `video-${index + 1}`;

const controls = markup`<div class="steering">
<span><button type="button" name="previous">Previous</button> <button type="button" name="next">Next</button></span>
<label>Confidence threshold <input type="range" name="score" min="0" max="1" step="0.01" value="0"><output></output></label>
<label>Zoom <input type="range" name="zoom" min="0" max="1" step="any" value="0"></label></div>`;

export function videoSection({ video, moments, truths = [] }: VideoSegments, index: number): Markup {
  const classes = [...new Set([...moments, ...truths].map((one) => one.class))].sort((a, b) =>
    a.localeCompare(b, 'en', { numeric: true }),
  );
  const last = [...moments, ...truths].reduce((end, one) => Math.max(end, one.end), 0);
  const seconds = Math.max(1, video.seconds ?? 0, last);
  const tracks = classes.map((name, track) => {
    return markup`<div class="track"><b title="${name}">${name}</b><div class="lane stripe-${1 + (track % 6)}"></div></div>`;
  });
  const columns = columnsOf(classes);
  const groundTruthTable = segmentTable(`Ground-truth segments in ${video.name}`, truths, columns);
  const predictionTable =
    moments.length > 0
      ? segmentTable<PredictedSegment>(`Action segments in ${video.name}`, moments, [...columns, scoreColumn])
      : note('No actions were detected.');
  const id = idOf(index);
  return markup`<section id="${id}" class="watched${truths.length > 0 ? ' checked' : ''}" data-seconds="${seconds}" aria-labelledby="${id}-heading">
<h2 id="${id}-heading">${video.name}</h2>
${playerMarkup(video)}
<div class="steered">${controls}
<p class="playing" role="status"></p>
<div class="line"><div class="long" role="slider" tabindex="0" aria-label="Time in ${video.name}" aria-valuemin="0" aria-valuemax="${Math.round(seconds)}" aria-valuenow="0">
<div class="track"><b></b><div class="scale"></div></div>${tracks}<div class="over"><div class="head"></div></div></div></div></div>
<div class="listed">${predictionTable}${truths.length > 0 ? collapsible('Ground truth', groundTruthTable) : null}</div>
</section>`;
}

/** Renders the segments in time order. The page's script reads them from the cells' data-value attributes. */
function segmentTable<M extends ActionSegment>(
  caption: string,
  segments: readonly M[],
  columns: readonly Column<M>[],
): Markup {
  const rows = [...segments].sort((a, b) => a.start - b.start || a.end - b.end);
  return tableMarkup({ caption, columns, rows, isSortable: true });
}

function columnsOf(classes: readonly string[]): readonly Column<ActionSegment>[] {
  const trackOf = new Map(classes.map((name, track) => [name, track]));
  return [
    {
      title: 'Start',
      isNumber: true,
      cell: ({ start }) => markup`<button type="button" tabindex="-1">${timeText(start)}</button>`,
      value: ({ start }) => start,
    },
    sortableColumn('End', ({ end }) => end, timeText),
    { title: 'Class', cell: (one) => one.class, value: (one) => trackOf.get(one.class) as number },
  ];
}

const scoreColumn: Column<PredictedSegment> = {
  title: 'Score',
  isNumber: true,
  cell: ({ score }) => score.toFixed(2),
  value: ({ score }) => score,
};

/** The video player, with instructions in case the browser cannot play the file. */
function playerMarkup({ name, path: file }: ShownVideo): Markup {
  const source = file === null ? null : markup` src="${urlOf(file)}"`;
  const copy = `${path.basename(name, path.extname(name))}.h264.mp4`;
  const command = `ffmpeg -i ${shellWord(name)} -pix_fmt yuv420p ${shellWord(copy)}`;
  const why =
    file === null
      ? markup`The video was read from stdin and was not saved. Choose its file to play it:`
      : markup`This browser cannot play <code>${file}</code>. If the file was moved, choose it here. Otherwise its format is
unsupported: convert it with <code>${command}</code> and choose the copy.`;
  return markup`<div class="player"><video controls playsinline preload="none"${source} aria-label="${name}"></video>
<div class="unplayed"${file === null ? null : markup` hidden`}><p>${why}</p><p><input type="file" accept="video/*" aria-label="Video file"></p></div></div>`;
}

/** Converts a path to a URL, escaping characters such as # and %. */
function urlOf(file: string): string {
  return file.split(path.sep).map(encodeURIComponent).join('/');
}
