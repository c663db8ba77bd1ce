// The video player, with instructions in case the browser cannot play the file.

import path from 'node:path';
import { shellWord } from '@thaw/common/text/shell-word.ts';
import { type Markup, markup } from '../markup.ts';
import type { ShownVideo } from './video-segments.ts';

export function playerMarkup({ name, path: file }: ShownVideo): Markup {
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
