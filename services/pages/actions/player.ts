// The player of a video, and what to do where a browser cannot play it.

import path from 'node:path';
import { shellWord } from '@thaw/common/text/shell-word.ts';
import { type Markup, markup } from '../markup.ts';
import type { ShownVideo } from './video-moments.ts';

export function playerMarkup({ name, path: file }: ShownVideo): Markup {
  const source = file === null ? null : markup` src="${addressOf(file)}"`;
  const copy = `${path.basename(name, path.extname(name))}.h264.mp4`;
  const command = `ffmpeg -i ${shellWord(name)} -pix_fmt yuv420p ${shellWord(copy)}`;
  const why =
    file === null
      ? markup`The video came by a pipe and was not kept. Choose its file to play it:`
      : markup`This browser cannot play <code>${file}</code>. If the file was moved, choose it here. If it is there, browsers do not
know its format: make a copy with <code>${command}</code> and choose that.`;
  return markup`<div class="player"><video controls playsinline preload="none"${source} aria-label="${name}"></video>
<div class="unplayed"${file === null ? null : markup` hidden`}><p>${why}</p><p><input type="file" accept="video/*" aria-label="File of the video"></p></div></div>`;
}

/** A path as an address: what has a meaning in addresses, such as # and %, stands for itself. */
function addressOf(file: string): string {
  return file.split(path.sep).map(encodeURIComponent).join('/');
}
