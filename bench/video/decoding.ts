// Video decoding throughput in clips per CPU second, for the default samplings of whole videos: Thaw's trainer path
// versus PyAV and torchcodec, alternating in separate processes. Wall time would depend on background load.

import { copyFile, readFile } from 'node:fs/promises';
import path from 'node:path';
import { ClipDecoding } from '@thaw/tasks/modalities/clips/clip-decoding.ts';
import type { ClipFrames } from '@thaw/tasks/modalities/clips/clip-frames.ts';
import { decodeClip } from '@thaw/tasks/modalities/clips/decode-clip.ts';
import { sampleTimes, samplingText, spansOf } from '@thaw/tasks/modalities/clips/sampling.ts';
import { DecodingShells, decodingLimits } from '@thaw/tasks/modalities/ffmpeg/decoding-shells.ts';
import { ffmpeg } from '../../test/support/fixtures/small-video.ts';
import type { Python } from '../../test/support/python.ts';
import { videoPython } from '../../test/support/torch.ts';
import { type BenchmarkOptions, inFolder, type Print } from '../harness/benchmark.ts';
import { requirePython, runPeer } from '../harness/peer.ts';
import { type Spread, spreadOf } from '../harness/statistics.ts';
import { cpuSeconds } from './cpu-seconds.ts';

const seconds = 10;

/** The defaults of X-CLIP and of V-JEPA 2 for videos of this duration. */
const samplings: readonly ClipFrames[] = [
  { height: 224, width: 224, resize: 'crop', frames: 8, sampling: 'uniform', segments: 1 },
  { height: 112, width: 112, resize: 'crop', frames: 8, sampling: 'dense', segments: 3, framesPerSecond: 4 },
];

/** A moving pattern with noise, which takes a decoder about as long as footage does. `share` scales the number of copies. */
const videos = [
  { name: 'H.264 at 340 x 256', file: 'small.mp4', size: '340x256', encoder: ['-c:v', 'libx264'], share: 1 },
  { name: 'H.264 at 1280 x 720', file: 'large.mp4', size: '1280x720', encoder: ['-c:v', 'libx264'], share: 1 / 7 },
  { name: 'MPEG-4 at 320 x 240', file: 'old.avi', size: '320x240', encoder: ['-c:v', 'mpeg4', '-q:v', '4'], share: 1 },
] as const;

const peers = ['PyAV', 'torchcodec'] as const;
type Decoder = 'Thaw' | (typeof peers)[number];

export interface DecodingResult {
  readonly video: string;
  readonly sampling: string;
  /** Height and width of the clip, in pixels. */
  readonly side: number;
  readonly clipsPerSecond: Readonly<Record<Decoder, Spread>>;
  /** Difference from torchcodec's pixels, on a scale of 255. */
  readonly meanDifference: number;
}

interface Case {
  readonly video: string;
  readonly wanted: ClipFrames;
  /** Copies of one video. Thaw would decode a single file once for all requests. */
  readonly files: readonly string[];
  /** Path prefix of the files to which the baselines write their first clip. */
  readonly pixels: string;
}

export async function benchDecoding(
  { images: clips = 14, passes = 3 }: BenchmarkOptions,
  print: Print,
): Promise<DecodingResult[]> {
  const python = await requirePython(videoPython());
  return inFolder(async (folder) => {
    const cases: Case[] = [];
    for (const { name, file, size, encoder, share } of videos) {
      const pattern = `testsrc2=s=${size}:r=25:d=${seconds},noise=alls=4:allf=t`;
      const original = path.join(folder, file);
      await ffmpeg(['-f', 'lavfi', '-i', pattern, '-pix_fmt', 'yuv420p', ...encoder, original]);
      const files = Array.from({ length: Math.ceil(share * clips) }, (_, i) => path.join(folder, `${i}-${file}`));
      for (const copy of files) await copyFile(original, copy);
      cases.push(...samplings.map((wanted, i) => ({ video: name, wanted, files, pixels: `${original}.${i}` })));
    }
    const results = await measure(cases, { passes, python, folder });
    for (const result of results) print(lineOf(result));
    return results;
  });
}

interface Measuring {
  readonly passes: number;
  readonly python: Python;
  readonly folder: string;
}

async function measure(cases: readonly Case[], { passes, python, folder }: Measuring): Promise<DecodingResult[]> {
  /** CPU seconds by pass and case. */
  const used: Record<Decoder, number[][]> = { Thaw: [], PyAV: [], torchcodec: [] };
  const peerCases = cases.map(({ wanted, files, pixels }) => ({
    files,
    pixels,
    side: wanted.width,
    times: spansOf({}, seconds, wanted).flatMap(sampleTimes),
  }));
  const decoding = new ClipDecoding(new DecodingShells(decodingLimits, 1));
  const firstClip = ({ files, wanted }: Case) => decodeClip(files[0] as string, {}, wanted, decoding);
  const firstClips = await Promise.all(cases.map(firstClip));
  for (let pass = 0; pass < passes; pass++) {
    for (const decoder of peers)
      used[decoder].push(await runPeer<number[]>(python, 'video/decoding.py', folder, { decoder, cases: peerCases }));
    const ofPass: number[] = [];
    for (const { files, wanted } of cases) {
      const before = cpuSeconds();
      await Promise.all(files.map((file) => decodeClip(file, {}, wanted, decoding)));
      ofPass.push(cpuSeconds() - before);
    }
    used.Thaw.push(ofPass);
  }
  return Promise.all(
    cases.map(async ({ video, wanted, files, pixels }, i) => {
      const rateOf = (decoder: Decoder) => spreadOf(used[decoder].map((pass) => files.length / (pass[i] as number)));
      return {
        video,
        sampling: samplingText(wanted),
        side: wanted.width,
        clipsPerSecond: { Thaw: rateOf('Thaw'), PyAV: rateOf('PyAV'), torchcodec: rateOf('torchcodec') },
        meanDifference: meanDifference(firstClips[i] as Uint8Array, await readFile(`${pixels}.torchcodec`)),
      };
    }),
  );
}

function lineOf({ video, sampling, clipsPerSecond, meanDifference: difference }: DecodingResult): string {
  const rates = Object.entries(clipsPerSecond).map(([decoder, { median }]) => `${decoder} ${median.toFixed(1)}`);
  const ratio = (clipsPerSecond.torchcodec.median / clipsPerSecond.Thaw.median).toFixed(2);
  const compared = `${ratio}x torchcodec's CPU time, mean pixel difference ${difference.toFixed(2)}/255`;
  return `${video}, ${sampling}: ${rates.join(', ')} clips/s; ${compared}`;
}

function meanDifference(one: Uint8Array, other: Uint8Array): number {
  return one.reduce((sum, pixel, i) => sum + Math.abs(pixel - (other[i] as number)), 0) / one.length;
}
