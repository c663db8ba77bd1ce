// Compares each phase of a staged video job with `thaw plan --measure`. The videos and their decoding are real. Two cores
// stand in for a preprocessing pod, and then for a GPU node's eight, so the simulated GPU is slowed fourfold.

import type { GpuJobTime } from '@thaw/plan/gpu-job-time.ts';
import type { JobEvent } from '@thaw/results/job-event.ts';
import { type BenchmarkOptions, inFolder, type Print } from '../harness/benchmark.ts';
import { readVideos } from '../video/copies.ts';
import { plannedTimes, type Run, runJob } from './scenarios.ts';
import { slowed } from './unfrozen.ts';

export interface PhaseResult {
  readonly phase: string;
  readonly clips: number;
  readonly plannedSeconds: number;
  readonly seconds: number;
}

const cores = 2;
const job = {
  replicas: 1,
  fields: {
    data: { source: 's3://data/clips', shards: 32 },
    train: { microBatch: 2, schedule: { preset: 'lp-lora', epochs: 2 } },
    preprocessing: { replicas: 1, resources: { requests: { cpu: cores } } },
  },
  trainers: { compile: true },
};

export function benchPhases({ images: clips = 640, datasets, folder: kept }: BenchmarkOptions, print: Print) {
  return inFolder(async (folder): Promise<PhaseResult[]> => {
    const videos = await readVideos(datasets);
    const clipBytes = 1024 + Math.max(...videos.map(({ length }) => length));
    const model = { source: 'hf:facebook/vjepa2-vitl-fpc64-256', input: { size: 224 } };
    const setup = slowed({ folder, model, videos, clips, clipBytes, classes: 8, latencyMilliseconds: 60 }, 8 / cores);
    const [estimate] = await plannedTimes(setup, job, ['--cores-per-trainer', `${cores}`, '--link-speed', '10Gbit']);
    const planned = plannedPhases(estimate?.configured as GpuJobTime);
    print(JSON.stringify(planned));
    const measured = measuredPhases(await runJob(setup, job));
    print(JSON.stringify(measured));
    return Object.entries(measured).map(([phase, seconds]) => ({
      phase,
      clips,
      plannedSeconds: planned[phase as keyof typeof planned],
      seconds,
    }));
  }, kept);
}

function plannedPhases({ seconds, preprocessing, startSeconds, stages: [head, lora], endSeconds }: GpuJobTime) {
  return {
    preprocessing: preprocessing?.seconds ?? 0,
    startup: startSeconds,
    'head search and feature extraction': head?.featureSeconds ?? 0,
    'head stage': (head?.seconds ?? 0) - (head?.featureSeconds ?? 0),
    'LoRA stage': lora?.seconds ?? 0,
    'test and export': endSeconds,
    'whole job': seconds,
  };
}

function measuredPhases({ measured, events }: Run): ReturnType<typeof plannedPhases> {
  const lastTime = (kind: JobEvent['kind']): number =>
    Date.parse(String(events.findLast((event) => event.kind === kind)?.at)) / 1000;
  return {
    preprocessing: measured.preprocessingSeconds,
    startup: measured.startSeconds - measured.preprocessingSeconds,
    'head search and feature extraction': measured.passSeconds,
    'head stage': measured.headSeconds,
    'LoRA stage': measured.lastStageSeconds,
    'test and export': lastTime('jobSucceeded') - lastTime('stageEnded'),
    'whole job': measured.seconds,
  };
}
