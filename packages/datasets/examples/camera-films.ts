// `example:camera-films`: long videos with occasional camera motion, and a CSV file of the action segments. The videos
// are concatenated from the clips of `example:camera-moves`, with still clips of the same scene between moves. Each
// video starts partway through a clip, so that moves are not aligned with windows.

import { mkdir, readFile, rm, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { groupBy } from '@thaw/common/data/group-by.ts';
import { ffmpegProgram } from '@thaw/common/environment/ffmpeg-program.ts';
import type { DownloadListener } from '@thaw/fetching/download-listener.ts';
import pMap from 'p-map';
import { seededUniform } from './camera-move.ts';
import { frames as clipFrames, concurrency, exampleCameraMoves, framesPerSecond, quiet, run } from './camera-moves.ts';
import { exampleTable } from './example-table.ts';

const filmsPerScene = 3;
const movesPerFilm = 14;
/** Maximum number of still clips between two moves. */
const stillMax = 4;

interface Clip {
  readonly file: string;
  readonly label: string;
  readonly scene: string;
}

interface Film {
  readonly name: string;
  readonly scene: string;
  /** The clips to concatenate, in order. */
  readonly shots: readonly Clip[];
  /** Number of frames skipped at the start of the first clip. */
  readonly skipped: number;
}

/** Generates the example and returns the path of its CSV file. Throws the same errors as exampleCameraMoves(). */
export async function exampleCameraFilms(cacheDirectory: string, fetching?: DownloadListener): Promise<string> {
  return exampleTable('camera-films-v1/films.csv', cacheDirectory, async (work) => {
    const clips = await clipsIn(await exampleCameraMoves(cacheDirectory, fetching));
    const films = [...groupBy(clips, ({ scene }) => scene)].flatMap(([scene, sceneClips]) =>
      Array.from({ length: filmsPerScene }, (_, number): Film => {
        const draw = seededUniform('film', scene, number);
        const skipped = Math.floor(draw(0, clipFrames));
        return { name: `${scene}-${number}.mp4`, scene, skipped, shots: shotsOf(sceneClips, draw) };
      }),
    );
    await mkdir(path.join(work, 'films'));
    const ffmpeg = await ffmpegProgram();
    await pMap(films, (film) => join(ffmpeg, film, path.join(work, 'films', film.name)), { concurrency });
    const rows = films.flatMap(rowsOf);
    return ['path,start,end,label,scene', ...rows];
  });
}

export async function clipsIn(list: string): Promise<Clip[]> {
  const [, ...rows] = (await readFile(list, 'utf8')).trim().split('\n');
  return rows.map((row) => {
    const [file = '', label = '', , scene = ''] = row.split(',');
    return { file: path.join(path.dirname(list), file), label, scene };
  });
}

/** Samples the sequence of clips for one video. */
export function shotsOf(clips: readonly Clip[], draw: (from: number, to: number) => number): Clip[] {
  const still = clips.filter(({ label }) => label === 'still');
  const moves = clips.filter(({ label }) => label !== 'still');
  const take = (from: readonly Clip[]): Clip => from[Math.floor(draw(0, from.length))] as Clip;
  const stillClips = (): Clip[] => Array.from({ length: Math.floor(draw(1, stillMax + 1)) }, () => take(still));
  return Array.from({ length: movesPerFilm }, () => [...stillClips(), take(moves)])
    .flat()
    .concat(stillClips());
}

async function join(ffmpeg: string, { shots, skipped }: Film, file: string): Promise<void> {
  const list = `${file}.txt`;
  await writeFile(list, shots.map((clip) => `file '${clip.file.replaceAll("'", "'\\''")}'\n`).join(''));
  // Seek half a frame early, so that rounding cannot skip the first frame.
  const from = ['-ss', seconds(Math.max(0, skipped - 0.5)), '-r', String(framesPerSecond)];
  const input = ['-f', 'concat', '-safe', '0', '-i', list, ...from];
  const encoder = ['-c:v', 'libx264', '-preset', 'fast', '-crf', '18', '-g', '30', '-pix_fmt', 'yuv420p'];
  await run(ffmpeg, [...quiet, ...input, ...encoder, '-threads', '1', '-movflags', '+faststart', file]);
  await rm(list);
}

/** Returns one CSV row per move, with its start and end time. */
export function rowsOf({ name, scene, shots, skipped }: Film): string[] {
  return shots.flatMap(({ label }, index) => {
    const start = index * clipFrames - skipped;
    return label === 'still'
      ? []
      : [[`films/${name}`, seconds(start), seconds(start + clipFrames), label, scene].join()];
  });
}

function seconds(frames: number): string {
  return (frames / framesPerSecond).toFixed(3);
}
