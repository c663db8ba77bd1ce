// Creates sample thumbnails for the report page. A failed thumbnail is replaced by the reason, so that it cannot fail a
// job that has finished training.

import { resolveSample, statSample } from '@thaw/common/data/frames/frame-folder.ts';
import type { TimeRange } from '@thaw/common/data/manifest.ts';
import type { RemoteFiles } from '@thaw/common/data/remote-files.ts';
import { fileLocation, readSampleFile, type SampleFile, viewedBytesMax } from '@thaw/common/data/sample-file.ts';
import type { AnswerSpan, ContextWindow } from '@thaw/common/labels/label.ts';
import { type Quote, quoteAround } from '@thaw/common/text/quote-around.ts';
import type { Modality, Overlay, Thumbnail as Shown } from '@thaw/tasks/modalities/modality.ts';
import pMap from 'p-map';

export type Thumbnail =
  /** A JPEG image. */
  | ({ readonly kind: 'made' } & Shown)
  | { readonly kind: 'quoted'; readonly text: string }
  /** A question with an excerpt of its context and the correct answer. */
  | ({ readonly kind: 'asked'; readonly question: string } & Quote)
  | { readonly kind: 'none'; readonly reason: string };

export interface ThumbnailOptions {
  /** Folder where relative paths start. */
  readonly root: string;
  /** Access to remote files. */
  readonly remote?: Pick<RemoteFiles, 'read'> | undefined;
  readonly modality: Pick<Modality, 'thumbnail' | 'opensFiles' | 'quote' | 'drawOverlays'>;
  /** Preprocessing settings, needed to decode tokenized samples. */
  readonly settings?: object;
  /** Names of the classes. */
  readonly names?: readonly string[];
}

export interface ShownFile {
  /** Path of the file, relative to `root`. */
  readonly path: string;
  /** The clip's time range in its video file. */
  readonly timeRange?: TimeRange | undefined;
  /** The sample's byte range, if it is part of a larger file. */
  readonly piece?: Pick<SampleFile, 'offset' | 'bytes'> | undefined;
  /** Overlays to draw on the image. */
  readonly marked?: readonly Overlay[] | undefined;
}

const quotedCharactersMax = 600;
/** Each download holds up to `viewedBytesMax` of the coordinator's memory. */
const concurrentDownloads = 4;

/** Thumbnails in the order of the files. Never throws because of a sample. */
export function makeThumbnails(files: readonly ShownFile[], options: ThumbnailOptions): Promise<Thumbnail[]> {
  return pMap(files, (file) => makeThumbnail(file, options), { concurrency: options.remote ? concurrentDownloads : 1 });
}

async function makeThumbnail(shown: ShownFile, options: ThumbnailOptions): Promise<Thumbnail> {
  const { root, remote, modality, settings = {} } = options;
  try {
    const answerSpan = shown.marked?.map(({ regions }) => regions).find(({ kind }) => kind === 'answer') as AnswerSpan;
    if (answerSpan?.window) return quotedAnswer(answerSpan, answerSpan.window);
    if (modality.quote && shown.piece) {
      const sample = { file: resolveSample(root, shown.path), content: undefined, offset: 0, ...shown.piece };
      const text = await modality.quote(await readSampleFile(sample), settings);
      return { kind: 'quoted', text: shortened(text, quotedCharactersMax) };
    }
    if (remote) {
      const bytes = await remote.read({ ...shown.piece, path: shown.path }, { isPreview: true });
      return { kind: 'made', ...(await modality.thumbnail(bytes, shown.timeRange)) };
    }
    const sample = { file: resolveSample(root, shown.path), content: undefined, bytes: undefined, ...shown.piece };
    const { size: fileBytes } = await statSample(sample.file);
    const size = sample.bytes ?? fileBytes;
    if (modality.opensFiles)
      return { kind: 'made', ...(await modality.thumbnail(fileLocation(sample), shown.timeRange)) };
    if (size > viewedBytesMax) return none(`its file has ${size} bytes; the limit is ${viewedBytesMax}`);
    const bytes = await readSampleFile(sample);
    const image = shown.marked ? await modality.drawOverlays?.(bytes, shown.marked, options.names ?? []) : bytes;
    // Captions are illegible at the usual size.
    const scale = shown.marked ? 2 : 1;
    return { kind: 'made', ...(await modality.thumbnail(image ?? bytes, shown.timeRange, scale)) };
  } catch (thrown) {
    const { code, message } = thrown as NodeJS.ErrnoException;
    return none(code === 'ENOENT' ? 'its file no longer exists' : (message.split('\n')[0] ?? 'unreadable'));
  }
}

const contextCharacters = 150;

/**
 * Highlights the answer at its labeled position, because the same words may occur elsewhere. Highlights nothing if the
 * window does not contain the answer.
 */
function quotedAnswer({ first, last, right: [reference = ''] }: AnswerSpan, window: ContextWindow): Thumbnail {
  const { question, text, words } = window;
  const start = words.find(({ token }) => token === first)?.start ?? 0;
  const end = words.find(({ token, tokens }) => token + tokens - 1 === last)?.end ?? 0;
  // The answer may be a part of these words, as in languages without spaces.
  const answerOffset = text.slice(0, end).indexOf(reference, start);
  const [from, to] = answerOffset < 0 ? [start, end] : [answerOffset, answerOffset + reference.length];
  return { kind: 'asked', question, ...quoteAround(text, from, to, contextCharacters) };
}

function shortened(text: string, charactersMax: number): string {
  const characters = [...text];
  return characters.length <= charactersMax ? text : `${characters.slice(0, charactersMax).join('')}…`;
}

function none(reason: string): Thumbnail {
  return { kind: 'none', reason };
}
