// `example:camera-films`: films in which the camera moves now and then, with a list of when it does what. They are
// joined from the clips of `example:camera-moves`: each move stands between clips of the same scene in which the camera
// stands still. Films begin within a clip, so that moves do not begin where windows do.

import { execFile } from 'node:child_process';
import { mkdir, readFile, rm, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { promisify } from 'node:util';
import { ffmpegProgram } from '@thaw/common/environment/ffmpeg-program.ts';
import type { Fetching } from '@thaw/fetching/fetching.ts';
import { madeExample } from '@thaw/fetching/packages/made-example.ts';
import { drawFor } from './camera-move.ts';
import { exampleCameraMoves } from './camera-moves.ts';

const run = promisify(execFile);

const filmsPerScene = 3;
const movesPerFilm = 14;
const framesPerSecond = 15;
/** Frames of a clip of `example:camera-moves`. */
const clipFrames = 16;
/** Most clips that stand still between two moves. */
const stillMax = 4;
/** Number of films that are made at once. */
const makingMax = 4;

interface Clip {
  readonly file: string;
  readonly label: string;
  readonly scene: string;
}

interface Film {
  readonly name: string;
  readonly scene: string;
  /** The clips that are joined, in their order. */
  readonly shots: readonly Clip[];
  /** Frames of the first clip that are left out. */
  readonly skipped: number;
}

/** Makes the example and returns its CSV. Throws as exampleCameraMoves() does. */
export async function exampleCameraFilms(cacheDirectory: string, fetching?: Fetching): Promise<string> {
  const made = await madeExample('camera-films-v1', cacheDirectory, async (work) => {
    const clips = await clipsIn(await exampleCameraMoves(cacheDirectory, fetching));
    const scenes = [...new Set(clips.map(({ scene }) => scene))];
    const films = scenes.flatMap((scene) =>
      Array.from({ length: filmsPerScene }, (_, number): Film => {
        const own = clips.filter((clip) => clip.scene === scene);
        const draw = drawFor('film', scene, number);
        const skipped = Math.floor(draw(0, clipFrames));
        return { name: `${scene}-${number}.mp4`, scene, skipped, shots: shotsOf(own, draw) };
      }),
    );
    await mkdir(path.join(work, 'films'));
    const ffmpeg = await ffmpegProgram();
    const queue = films.values();
    const worker = async (): Promise<void> => {
      for (const film of queue) await join(ffmpeg, film, path.join(work, 'films', film.name));
    };
    await Promise.all(Array.from({ length: makingMax }, worker));
    const rows = films.flatMap(rowsOf);
    await writeFile(path.join(work, 'films.csv'), `${['path,start,end,label,scene', ...rows].join('\n')}\n`);
  });
  return path.join(made, 'films.csv');
}

export async function clipsIn(list: string): Promise<Clip[]> {
  const [, ...rows] = (await readFile(list, 'utf8')).trim().split('\n');
  return rows.map((row) => {
    const [file = '', label = '', , scene = ''] = row.split(',');
    return { file: path.join(path.dirname(list), file), label, scene };
  });
}

/** The clips of a film, in their order. */
export function shotsOf(clips: readonly Clip[], draw: (from: number, to: number) => number): Clip[] {
  const still = clips.filter(({ label }) => label === 'still');
  const moves = clips.filter(({ label }) => label !== 'still');
  const take = (from: readonly Clip[]): Clip => from[Math.floor(draw(0, from.length))] as Clip;
  const standing = (): Clip[] => Array.from({ length: Math.floor(draw(1, stillMax + 1)) }, () => take(still));
  return Array.from({ length: movesPerFilm }, () => [...standing(), take(moves)])
    .flat()
    .concat(standing());
}

async function join(ffmpeg: string, { shots, skipped }: Film, file: string): Promise<void> {
  const list = `${file}.txt`;
  await writeFile(list, shots.map((clip) => `file '${clip.file.replaceAll("'", "'\\''")}'\n`).join(''));
  const quiet = ['-v', 'error', '-nostdin', '-threads', '1', '-flags', 'bitexact'];
  // Half a frame before its time, no rounding can skip the first frame.
  const from = ['-ss', seconds(Math.max(0, skipped - 0.5)), '-r', String(framesPerSecond)];
  const input = ['-f', 'concat', '-safe', '0', '-i', list, ...from];
  const encoder = ['-c:v', 'libx264', '-preset', 'fast', '-crf', '18', '-g', '30', '-pix_fmt', 'yuv420p'];
  await run(ffmpeg, [...quiet, ...input, ...encoder, '-threads', '1', '-movflags', '+faststart', file]);
  await rm(list);
}

/** A row for each move: when it begins and ends. */
export function rowsOf({ name, scene, shots, skipped }: Film): string[] {
  return shots.flatMap(({ label }, place) => {
    const start = place * clipFrames - skipped;
    return label === 'still'
      ? []
      : [[`films/${name}`, seconds(start), seconds(start + clipFrames), label, scene].join()];
  });
}

function seconds(frames: number): string {
  return (frames / framesPerSecond).toFixed(3);
}
