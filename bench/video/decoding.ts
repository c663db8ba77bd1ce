// Video decoding throughput in clips per CPU second: Thaw's trainer path versus PyAV and torchcodec, alternating in
// separate processes. It also reports the pixel difference from PyAV. Wall time would depend on background load.

import { readdirSync, readFileSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import path from 'node:path';
import { ClipDecoding } from '@thaw/common/modalities/clips/clip-decoding.ts';
import type { ClipFrames } from '@thaw/common/modalities/clips/clip-frames.ts';
import { decodeClip } from '@thaw/common/modalities/clips/decode-clip.ts';
import { DecodingShells, decodingLimits } from '@thaw/common/modalities/ffmpeg/decoding-shells.ts';
import { ffmpeg } from '../../test/support/fixtures/small-video.ts';
import type { Python } from '../../test/support/python.ts';
import { videoPython } from '../../test/support/torch.ts';
import { type BenchmarkOptions, inFolder, type Print } from '../harness/benchmark.ts';
import { requirePython, runPeer } from '../harness/peer.ts';
import { type Spread, spreadOf } from '../harness/statistics.ts';

const wanted: ClipFrames = { height: 112, width: 112, resize: 'squash', frames: 16, framesPerSecond: 12.5 };
const seconds = 10;

/** A moving pattern with noise, which takes a decoder about as long as footage does. */
const videos = [
  { name: 'h264 at 340 x 256', file: 'small.mp4', size: '340x256', encoder: ['-c:v', 'libx264'] },
  { name: 'h264 at 1280 x 720', file: 'large.mp4', size: '1280x720', encoder: ['-c:v', 'libx264'] },
  { name: 'h264 at 1920 x 1080', file: 'largest.mp4', size: '1920x1080', encoder: ['-c:v', 'libx264'] },
  { name: 'mpeg4 at 320 x 240', file: 'old.avi', size: '320x240', encoder: ['-c:v', 'mpeg4', '-q:v', '4'] },
] as const;

const peers = ['PyAV', 'torchcodec'] as const;
type Decoder = 'Thaw' | (typeof peers)[number];

export interface DecodingResult {
  readonly video: string;
  readonly clipsPerSecond: Readonly<Record<Decoder, Spread>>;
  /** Ratio of medians against the faster baseline. */
  readonly besidePeers: number;
  /** Difference from PyAV's pixels, on a scale of 255. */
  readonly meanDifference: number;
}

interface Video {
  readonly file: string;
  /** File with the pixels that PyAV decoded. */
  readonly pixels: string;
  readonly starts: readonly number[];
}

export async function benchDecoding(
  { images: clips = 21, passes = 5 }: BenchmarkOptions,
  print: Print,
): Promise<DecodingResult[]> {
  const python = await requirePython(videoPython());
  return inFolder(async (folder) => {
    const results: DecodingResult[] = [];
    for (const { name, file, size, encoder } of videos) {
      const pattern = `testsrc2=s=${size}:r=25:d=${seconds},noise=alls=4:allf=t`;
      const video = path.join(folder, file);
      await ffmpeg(['-f', 'lavfi', '-i', pattern, '-pix_fmt', 'yuv420p', ...encoder, video]);
      const starts = Array.from(
        { length: clips },
        (_, i) => Math.round(((i * 0.618) % 1) * (seconds - 2) * 1000) / 1000,
      );
      const measured = await measure({ file: video, pixels: `${video}.raw`, starts }, { passes, python, folder });
      results.push({ video: name, ...measured });
      print(lineOf({ video: name, ...measured }));
    }
    return results;
  });
}

interface Measuring {
  readonly passes: number;
  readonly python: Python;
  readonly folder: string;
}

async function measure(video: Video, { passes, python, folder }: Measuring): Promise<Omit<DecodingResult, 'video'>> {
  const found: Record<Decoder, number[]> = { Thaw: [], PyAV: [], torchcodec: [] };
  const shape = { frames: wanted.frames, framesPerSecond: wanted.framesPerSecond, side: wanted.width };
  let difference = 0;
  for (let pass = 0; pass < passes; pass++) {
    for (const decoder of peers) {
      const used = await runPeer<number>(python, 'video/decoding.py', folder, { ...shape, decoder, ...video });
      found[decoder].push(video.starts.length / used);
    }
    const { used, clips } = await decodeAll(video);
    found.Thaw.push(video.starts.length / used);
    difference = meanDifference(Buffer.concat(clips), await readFile(video.pixels));
  }
  const clipsPerSecond = {
    Thaw: spreadOf(found.Thaw),
    PyAV: spreadOf(found.PyAV),
    torchcodec: spreadOf(found.torchcodec),
  };
  const fastest = Math.max(...peers.map((peer) => clipsPerSecond[peer].median));
  return { clipsPerSecond, besidePeers: clipsPerSecond.Thaw.median / fastest, meanDifference: difference };
}

function lineOf({ video, clipsPerSecond, besidePeers, meanDifference: difference }: DecodingResult): string {
  const figures = Object.entries(clipsPerSecond).map(([decoder, { median }]) => `${decoder} ${median.toFixed(1)}`);
  const beside = `${besidePeers.toFixed(2)}x the faster baseline`;
  return `${video.padEnd(20)} ${figures.join(', ')} clips/s: ${beside}; mean pixel difference from PyAV ${difference.toFixed(2)}/255`;
}

async function decodeAll({ file, starts }: Video) {
  const decoding = new ClipDecoding(new DecodingShells(decodingLimits, 1));
  const span = wanted.frames / wanted.framesPerSecond;
  const before = processorSeconds();
  const clips = await Promise.all(
    starts.map((start) => decodeClip(file, { start, end: start + span }, wanted, decoding)),
  );
  return { used: processorSeconds() - before, clips };
}

function meanDifference(one: Uint8Array, other: Uint8Array): number {
  return one.reduce((sum, pixel, i) => sum + Math.abs(pixel - (other[i] as number)), 0) / one.length;
}

const ticksPerSecond = 100;

/** CPU time of this process, its shells and their children. */
function processorSeconds(): number {
  let ticks = 0;
  for (const pid of readdirSync('/proc').filter((name) => /^\d+$/.test(name))) {
    const fields = statOf(pid);
    const isShell = fields[1] === String(process.pid);
    // utime and stime, plus cutime and cstime for exited children.
    if (isShell || pid === String(process.pid)) {
      for (const place of isShell ? [11, 12, 13, 14] : [11, 12]) ticks += Number(fields[place]);
    }
  }
  return ticks / ticksPerSecond;
}

/** The stat fields after the command name; empty if the process has exited. */
function statOf(pid: string): string[] {
  try {
    return readFileSync(`/proc/${pid}/stat`, 'utf8').split(') ').at(-1)?.split(' ') ?? [];
  } catch {
    return [];
  }
}
