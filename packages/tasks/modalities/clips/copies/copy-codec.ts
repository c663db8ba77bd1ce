// Encodes frames as a compact copy, and decodes views of it. A copy is a line of JSON, a raw H.264 stream, and zeros up
// to its format's size. The same frames give the same bytes, whatever the CPU's vector instructions.

import { groupBy } from '@thaw/common/data/group-by.ts';
import { sumOf } from '@thaw/common/data/sum.ts';
import { BadSample } from '@thaw/common/errors/bad-sample.ts';
import type { DecodingShell } from '../../ffmpeg/decoding-shell.ts';
import { outputTarget } from '../../ffmpeg/decoding-shell.ts';
import { decodingShells } from '../../ffmpeg/decoding-shells.ts';
import { bitexactOptions, firstErrorOf, logOptions, strictOptions, tinyClipsMax } from '../../ffmpeg/ffmpeg-cli.ts';
import { RequestBatcher } from '../../ffmpeg/request-batcher.ts';
import type { ClipFrames } from '../clip-frames.ts';
import { frameBytesOf, pixelsOut, resizeFilters, sharpScaling } from '../frame-size.ts';
import { type HdrTransfer, hdrToSrgb } from '../hdr-to-srgb.ts';
import { totalFrames } from '../sampling.ts';
import { stacked, stackSize } from '../stacked-frames.ts';
import { type ColorSpace, colorFilters, colorSpaceOf } from './color-space.ts';
import { type ViewGrid, viewAt } from './copy-layout.ts';
import { type CopyRecipe, defaultCopyRecipe } from './copy-recipe.ts';
import { type CopyStream, copyStreamOf } from './copy-stream.ts';

export interface CopyHeader {
  readonly grid: ViewGrid;
  /** The video's display aspect ratio. */
  readonly aspectRatio: number;
  readonly colors: ColorSpace;
  readonly transfer: HdrTransfer | null;
}

export interface CopyContent {
  readonly header: CopyHeader;
  /** YUV frames, as `stored` describes them. */
  readonly pixels: Uint8Array;
  readonly stored: ClipFrames;
  readonly bytes: number;
  readonly recipe: CopyRecipe;
}

/** The nominal frame rate, which only scales the bit rate. */
const frameRate = 25;
/** The rate control may spend this share of a copy's bytes ahead of time, such as on the first frame. */
const bufferShare = 0.15;
/** The rate control can overshoot on noise. Each attempt aims at a smaller share of the room. */
const targetShares = [1, 0.8, 0.5, 0.2];

/** Throws BadSample if the clip's content is at fault. */
export async function encodeCopy(content: CopyContent): Promise<Uint8Array> {
  return (await encoder.submit(content)) ?? blamingContent(() => encodeAlone(content));
}

/** Small clips share a run, up to these bytes of frames. Each has its own encoder, whose rate control has no history. */
const runBytesMax = { encoded: 2 ** 21, viewed: 5 * 2 ** 20 };
/** A queue is divided among the shells only into runs of at least this many clips, or of this share of a run's bytes. */
const dividedRunMin = { clips: 7, share: 0.75 };

const encoder = new RequestBatcher<CopyContent, Uint8Array>(
  decodingShells,
  (shell, contents) => encodeClips(shell, contents, 1),
  (waiting, shells) => nextRun(waiting, shells, ({ pixels }) => pixels.length / runBytesMax.encoded),
);

/** The first request, and those after it whose shares of a run add up to at most 1. */
function nextRun<Request>(
  waiting: readonly Request[],
  shells: number,
  shareOf: (request: Request) => number,
): Request[] {
  const divided = Math.max(dividedRunMin.clips, Math.ceil(waiting.length / shells));
  let total = 0;
  return waiting.slice(0, tinyClipsMax).filter((request, i) => {
    total += shareOf(request);
    return i === 0 || total <= (i < divided ? 1 : dividedRunMin.share);
  });
}

function encodeAlone(content: CopyContent): Promise<Uint8Array> {
  return decodingShells.use(async (shell) => {
    for (const share of targetShares) {
      const [copy] = await encodeClips(shell, [content], share);
      if (copy) return copy;
    }
    throw new CopyFailure(`the clip's frames do not fit in a copy of ${content.bytes} bytes`);
  });
}

/** Aims at `share` of each copy's room. A clip that does not fit gets null. */
async function encodeClips(shell: DecodingShell, contents: readonly CopyContent[], share: number) {
  const clips = contents.map((content, index) => {
    const copy = Buffer.alloc(content.bytes);
    return { ...content, index, copy, start: copy.write(`${JSON.stringify(content.header)}\n`) };
  });
  // Clips of one shape share an input, because each input costs three threads.
  const shapes = groupBy(clips, ({ stored, recipe }) =>
    [stored.width, stored.height, totalFrames(stored), recipe.yuv.format].join(),
  );
  const groups = [...shapes.values()].map((alike) => {
    const { stored, recipe } = alike[0] as CopyContent;
    const [geometry, frames] = [{ ...stored, yuv: recipe.yuv }, totalFrames(stored)];
    return { alike, geometry, frames, stack: stackSize(geometry, frames) };
  });
  const inputs = await shell.setOwnInputs(
    groups.map(({ alike, geometry, stack }) => alike.map(({ pixels }) => stacked(pixels, geometry, stack))),
  );
  const graph = groups.map(({ alike, frames, stack }, i) => {
    const parts = alike.map(({ index }) => ({ label: `[clip${index}]`, frames }));
    return `[${i}:v]${stack > 1 ? `untile=1x${stack},` : ''}${divisionFilter(parts)}`;
  });
  const output = await runOnCopies(shell, [
    ...groups.flatMap(({ geometry: { width, height, yuv }, stack }, i) => [
      ...['-f', 'rawvideo', '-pix_fmt', yuv.format, '-s', `${width}x${height * stack}`],
      ...['-r', `${frameRate}/${stack}`, ...(inputs[i] as string[])],
    ]),
    ...['-y', '-filter_complex_threads', '1', '-filter_complex', graph.join(';')],
    ...clips.flatMap(({ stored, recipe, copy, start, index }) => [
      ...['-map', `[clip${index}]`, '-fps_mode', 'passthrough'],
      ...[...encoderOptions(stored, share * (copy.length - start), recipe), outputTarget(index)],
    ]),
  ]);
  return clips.map(({ copy, start, index }) => {
    const stream = index === 0 ? output : shell.takeOutput(index);
    if (stream.length > copy.length - start) return null;
    copy.set(stream, start);
    return copy;
  });
}

/** Returns a filter that divides a stream into consecutive parts, with its output labels. */
function divisionFilter(parts: readonly { readonly label: string; readonly frames: number }[]): string {
  let end = 0;
  const ends = parts.slice(0, -1).map(({ frames }) => {
    end += frames;
    return end;
  });
  return `${ends.length > 0 ? `segment=frames=${ends.join('|')}` : 'null'}${parts.map(({ label }) => label).join('')}`;
}

function encoderOptions(stored: ClipFrames, bytes: number, recipe: CopyRecipe): string[] {
  const kilobits = (8 * bytes) / 1000;
  const rate = Math.ceil(((1 - bufferShare) * kilobits * frameRate) / totalFrames(stored));
  const limits = `vbv-maxrate=${rate}:vbv-bufsize=${Math.ceil(bufferShare * kilobits)}`;
  return [
    ...[...bitexactOptions, '-c:v', 'libx264', '-preset', 'ultrafast', '-crf', '2'],
    ...['-x264-params', `${limits}:${recipe.encoder}:keyint=infinite:cpu-independent=1`],
    // The SEI unit only lists the encoder's settings.
    ...['-bsf:v', 'filter_units=remove_types=6', '-f', 'h264'],
  ];
}

interface View {
  readonly header: CopyHeader;
  readonly stream: CopyStream;
  readonly wanted: ClipFrames;
  readonly recipe: CopyRecipe;
}

const batcher = new RequestBatcher<View, Buffer>(decodingShells, decodeViews, (waiting, shells) => {
  const { height, width } = (waiting[0] as View).wanted;
  const alike = waiting.filter(({ wanted }) => wanted.height === height && wanted.width === width);
  // Up to four views of any size share a run.
  return nextRun(alike, shells, ({ wanted }) =>
    Math.min(1 / 4, (totalFrames(wanted) * frameBytesOf(wanted)) / runBytesMax.viewed),
  );
});

/** Returns a view as [frames, height, width, 3] RGB bytes. Throws BadSample if the clip's content is at fault. */
export async function decodeCopy(copy: Uint8Array, wanted: ClipFrames, recipe: CopyRecipe): Promise<Uint8Array> {
  const view = viewOf(copy, wanted, recipe);
  const pixels = (await batcher.submit(view)) ?? (await blamingContent(() => decodeAlone(view)));
  if (view.header.transfer !== null) hdrToSrgb(pixels, view.header.transfer);
  return pixels;
}

function viewOf(copy: Uint8Array, wanted: ClipFrames, recipe: CopyRecipe): View {
  const start = copy.indexOf(0x0a) + 1;
  const header = JSON.parse(new TextDecoder().decode(copy.subarray(0, start))) as CopyHeader;
  return { header, stream: copyStreamOf(copy.subarray(start)), wanted, recipe };
}

function decodeAlone(view: View): Promise<Buffer> {
  return decodingShells.use(async (shell) => (await decodeViews(shell, [view]))[0] as Buffer);
}

/**
 * Copies with the same parameter sets share a decoder, which starts afresh at each copy's IDR frame. Views with the same
 * filters share those too.
 */
async function decodeViews(shell: DecodingShell, views: readonly View[]): Promise<Buffer[]> {
  const decoders = [...groupBy(views, ({ stream }) => stream.parameters).values()].map((decoded, i) =>
    [...groupBy(decoded, (view) => viewFilters(view).join(','))].map(([filters, alike], k) => ({
      label: `[copies${i}_${k}]`,
      frames: sumOf(alike.map(({ stream }) => stream.frames)),
      filters,
      alike,
    })),
  );
  const inputs = await shell.setOwnInputs(
    decoders.map((parts) => parts.flatMap(({ alike }) => alike.map(({ stream }) => stream.bytes))),
  );
  const parts = decoders.flat();
  const graph = [
    ...decoders.map((own, i) => `[${i}:v]${divisionFilter(own)}`),
    ...parts.map(({ label, filters }, i) => `${label}${filters}[views${i}]`),
    `${parts.map((_, i) => `[views${i}]`).join('')}concat=n=${parts.length},setpts=N/TB`,
  ];
  const output = await runOnCopies(shell, [
    ...inputs.flatMap((input) => [...strictOptions, '-probesize', '32', '-f', 'h264', ...input]),
    ...['-filter_complex_threads', '1', '-filter_complex', graph.join(';')],
    ...['-threads', '1', '-fps_mode', 'passthrough', ...pixelsOut({})],
  ]);
  let end = 0;
  const clips = new Map(
    parts
      .flatMap(({ alike }) => alike)
      .map((view) => {
        const start = end;
        end += totalFrames(view.wanted) * frameBytesOf(view.wanted);
        return [view, output.subarray(start, end)];
      }),
  );
  if (end !== output.length)
    throw new CopyFailure(`decoded ${output.length} bytes from compact copies; expected ${end}`);
  return views.map((view) => clips.get(view) as Buffer);
}

function viewFilters({ header: { grid, aspectRatio, colors }, wanted, recipe }: View): string[] {
  const { first, last, period } = viewAt(grid, wanted.frames, wanted.moment);
  return [
    `select='between(mod(n,${period}),${first},${last})*not(mod(mod(n,${period})-${first},${grid.stride}))'`,
    ...colorFilters(colors, recipe.yuv),
    `setdar=${aspectRatio}:max=10000`,
    ...resizeFilters(wanted, sharpScaling),
    'setsar=1',
  ];
}

async function runOnCopies(shell: DecodingShell, options: readonly string[]): Promise<Buffer> {
  const failure = (reason: string) => new CopyFailure(`ffmpeg failed on a compact copy: ${reason}`);
  const { succeeded, output, stderr } = await shell.run([...logOptions, ...options]).catch((thrown: unknown) => {
    throw thrown instanceof BadSample ? failure(thrown.message) : thrown;
  });
  if (!succeeded) throw failure(firstErrorOf(stderr));
  return output;
}

/** A failure, crash or timeout of ffmpeg on Thaw's own input. It is the machine's fault until blamingContent() shows otherwise. */
class CopyFailure extends Error {}

/**
 * Blames the clip only if it fails before and after this machine has processed a control clip. Blaming the machine instead
 * would remove every trainer that takes over the clip, and blaming the clip at once would let a faulty machine drop samples.
 */
async function blamingContent<T>(attempt: () => Promise<T>): Promise<T> {
  try {
    return await attempt();
  } catch (thrown) {
    if (!(thrown instanceof CopyFailure)) throw thrown;
  }
  await processControlClip();
  return attempt().catch((thrown: unknown) => {
    throw thrown instanceof CopyFailure ? new BadSample(thrown.message) : thrown;
  });
}

async function processControlClip(): Promise<void> {
  const stored = { width: 64, height: 64, resize: 'squash', sampling: 'uniform', frames: 2, segments: 1 } as const;
  const [grid, recipe] = [{ views: 1, hop: 0, stride: 1 }, defaultCopyRecipe];
  const header = { grid, aspectRatio: 1, colors: colorSpaceOf(''), transfer: null };
  const pixels = Uint8Array.from(
    { length: frameBytesOf({ ...stored, yuv: recipe.yuv }) * stored.frames },
    (_, i) => i % 251,
  );
  await decodeAlone(viewOf(await encodeAlone({ header, pixels, stored, bytes: 2 ** 16, recipe }), stored, recipe));
}
