// Measures `thaw run DATA` on generated videos of 5 to 60 seconds whose class shows for a quarter of the time, at a
// random position. Both tasks use the same videos, so the second reuses the features of the first.

import { mkdir, readFile, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { keyedStream } from '@thaw/common/random/stream.ts';
import { parseJobFile } from '@thaw/job/parse.ts';
import { metricsIn } from '@thaw/results/metric-text.ts';
import type { Report } from '@thaw/results/report.ts';
import { resultFiles } from '@thaw/results/result-files.ts';
import { ffmpeg } from '../../test/support/fixtures/small-video.ts';
import { type BenchmarkOptions, inFolder, type Print } from '../harness/benchmark.ts';
import { timedCommand } from '../harness/thaw-run.ts';

const colors = ['red', 'green', 'blue'] as const;
const tasks = {
  videoClassification: { table: 'classes.csv', metrics: ['accuracy'] },
  videoTagging: { table: 'tags.csv', metrics: ['averagePrecision', 'microF1'] },
} as const;

export interface BriefEventsResult {
  readonly task: string;
  readonly model: object;
  readonly testVideos: number;
  readonly scores: Readonly<Record<string, number>>;
}

export function benchBriefEvents(options: BenchmarkOptions, print: Print): Promise<BriefEventsResult[]> {
  return inFolder(async (cwd) => {
    await writeEventVideos(cwd, options.images ?? 120);
    const results: BriefEventsResult[] = [];
    for (const [task, { table, metrics }] of Object.entries(tasks)) {
      const out = path.join(cwd, task);
      await timedCommand(['run', table, '--task', task, '--trainers', '1', '--out', out], { cwd });
      const { test } = JSON.parse(await readFile(resultFiles(out).report, 'utf8')) as Report;
      const jobFile = table.replace('.csv', '.yaml');
      const { source, input } = parseJobFile(await readFile(path.join(cwd, jobFile), 'utf8'), jobFile).job.spec.model;
      const scores = Object.fromEntries(metrics.map((name) => [name, Number(metricsIn(test)[name])]));
      results.push({ task, model: { source, ...input }, testVideos: test.count, scores });
      print(JSON.stringify(results.at(-1)));
    }
    return results;
  }, options.folder);
}

/** A square of the class's color shows on a moving gray background. Half of the videos also show a white bar, as a tag. */
async function writeEventVideos(folder: string, count: number): Promise<void> {
  await mkdir(path.join(folder, 'videos'), { recursive: true });
  const [classes, tags] = [['path,label,split'], ['path,labels,split']];
  for (let i = 0; i < count; i++) {
    const stream = keyedStream(1, 'initialise', 'brief events', i);
    const seconds = 5 + Math.floor(56 * stream.uniform());
    const event = (box: string): string => {
      const start = 0.75 * seconds * stream.uniform();
      return `drawbox=${box}:t=fill:enable='between(t,${start},${start + seconds / 4})'`;
    };
    const [color, hasBar] = [colors[i % colors.length], stream.uniform() < 0.5];
    const [x, y] = [20 + 64 * stream.uniform(), 24 + 32 * stream.uniform()].map(Math.floor);
    const filters = [
      `testsrc2=s=160x120:r=8:d=${seconds},hue=s=0,eq=contrast=0.5:brightness=${(0.2 * stream.uniform() - 0.15).toFixed(3)}`,
      event(`x=${x}:y=${y}:w=56:h=56:color=${color}`),
      ...(hasBar ? [event('x=0:y=8:w=160:h=24:color=white')] : []),
    ];
    const file = `videos/${i}.mp4`;
    const encoder = ['-pix_fmt', 'yuv420p', '-c:v', 'libx264', '-preset', 'veryfast'];
    await ffmpeg(['-f', 'lavfi', '-i', filters.join(','), ...encoder, path.join(folder, file)]);
    const split = i < 0.6 * count ? 'train' : i < 0.7 * count ? 'validation' : 'test';
    classes.push(`${file},${color},${split}`);
    tags.push(`${file},${color}${hasBar ? ';bar' : ''},${split}`);
  }
  await writeFile(path.join(folder, 'classes.csv'), `${classes.join('\n')}\n`);
  await writeFile(path.join(folder, 'tags.csv'), `${tags.join('\n')}\n`);
}
