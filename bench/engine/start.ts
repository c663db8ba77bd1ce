// Startup time to the first training step and to the first prediction, versus a minimal timm or transformers script
// including its imports, and the peak memory of Thaw's processes. Both sides are warmed up and alternate; the median
// pass counts. Both use all cores; with more than two, run under `taskset -c 0,1`. The baseline loads a local folder,
// while `thaw run` queries the Hub for the latest commit.

import { readFile, rm, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { resultFiles } from '@thaw/results/result-files.ts';
import { hubFolder } from '../../test/support/hub-logits.ts';
import { ownCache } from '../../test/support/own-cache.ts';
import { runThaw, startThaw } from '../../test/support/thaw-process.ts';
import { peftPython, videoPython } from '../../test/support/torch.ts';
import { type BenchmarkOptions, chosenCases, inFolder, type Print } from '../harness/benchmark.ts';
import { requirePython, runPeer } from '../harness/peer.ts';
import { spreadOf } from '../harness/statistics.ts';
import { type StartCase, startCases, writeStartJob } from './start-cases.ts';

interface Times {
  /** The first run on a machine, with a cold cache. */
  readonly thawFirstSeconds: number;
  readonly thawSeconds: number;
  readonly peerSeconds: number;
  readonly ratio: number;
}

/** Peak megabytes of the coordinator and of the larger trainer, including mapped files. */
interface Peaks {
  readonly coordinator: number;
  readonly trainer: number;
}

export interface Start {
  readonly network: string;
  readonly step: Times;
  readonly answer: Times;
  readonly firstPeaks: Peaks;
  readonly peaks: Peaks;
  readonly weightsDigest: string;
}

export async function benchStart(options: BenchmarkOptions, print: Print): Promise<Start[]> {
  const results: Start[] = [];
  for (const one of chosenCases(startCases, options)) {
    const result = await inFolder((folder) => measure(folder, one, options.passes ?? 3));
    for (const what of ['step', 'answer'] as const) {
      const { thawFirstSeconds: first, thawSeconds, peerSeconds, ratio } = result[what];
      const seconds = `${thawSeconds.toFixed(1)} s (first run ${first.toFixed(1)} s) vs. ${peerSeconds.toFixed(1)} s`;
      print(`${one.network}, first ${what === 'answer' ? 'prediction' : what}: ${seconds}, ratio ${ratio.toFixed(2)}`);
    }
    print(
      `${one.network}, peak memory in MB: ${JSON.stringify(result.peaks)}, first run ${JSON.stringify(result.firstPeaks)}`,
    );
    results.push(result);
  }
  return results;
}

interface Place {
  readonly cwd: string;
  readonly env: NodeJS.ProcessEnv;
}

async function measure(folder: string, one: StartCase, passes: number): Promise<Start> {
  const samples = await writeStartJob(folder, one);
  const place = { cwd: folder, env: { THAW_CACHE: await ownCache(path.join(folder, 'cache')) } };
  const asked = samples.slice(0, 1);
  const ofPeer = { ...one, model: await hubFolder(one.model, folder) };
  const peerStep = () => peerSeconds(folder, { ...ofPeer, work: 'step', samples });
  const peerAnswer = () => peerSeconds(folder, { ...ofPeer, work: 'answer', samples: asked });
  const inTurns = async (thawFirstSeconds: number, ...sides: readonly (() => Promise<number>)[]): Promise<Times> => {
    const seen = sides.map((): number[] => []);
    for (let pass = 0; pass < passes; pass++) for (const [i, side] of sides.entries()) seen[i]?.push(await side());
    const [thawSeconds = 0, peerSeconds = 0] = seen.map((seconds) => spreadOf(seconds).median);
    return { thawFirstSeconds, thawSeconds, peerSeconds, ratio: thawSeconds / peerSeconds };
  };
  const first = await trained(place);
  const firstAnswer = await answered(place, one, asked);
  await peerAnswer();
  const answer = await inTurns(firstAnswer, () => answered(place, one, asked), peerAnswer);
  const peaks = { coordinator: 0, trainer: 0 };
  const thawStep = async (): Promise<number> => {
    const again = await trained(place);
    for (const role of ['coordinator', 'trainer'] as const) peaks[role] = Math.max(peaks[role], again.peaks[role]);
    return again.seconds;
  };
  const step = await inTurns(first.seconds, thawStep, peerStep);
  const { weightsDigest } = JSON.parse(await readFile(resultFiles(path.join(folder, 'out')).report, 'utf8'));
  return { network: one.network, step, answer, firstPeaks: first.peaks, peaks, weightsDigest };
}

/** Runs the job to completion. Trainers log each step. */
async function trained({ cwd, env }: Place): Promise<{ readonly seconds: number; readonly peaks: Peaks }> {
  const args = ['run', 'job.yaml', '--trainers', '2', '--out', 'out', '--overwrite', '--fresh'];
  await rm(path.join(cwd, 'out'), { recursive: true, force: true });
  const thaw = await startThaw(args, { cwd, env: { ...env, THAW_LOG_LEVEL: 'debug' } });
  const began = Date.now();
  const peaks = { coordinator: 0, trainer: 0 };
  while (!(await Promise.race([thaw.ended, delay(250)]))) {
    for (const { pid, role } of await thaw.family()) {
      const status = await readFile(`/proc/${pid}/status`, 'latin1').catch(() => '');
      const megabytes = Math.round(Number(/^VmHWM:\s+(\d+)/m.exec(status)?.[1] ?? 0) / 1000);
      if (role === 'coordinator' || role === 'trainer') peaks[role] = Math.max(peaks[role], megabytes);
    }
  }
  const { status, said } = await thaw.ended;
  if (status !== 0) throw new Error(`thaw run exited with ${status}:\n${said}`);
  const log = await readFile(path.join(resultFiles(path.join(cwd, 'out')).logs, 'trainer-0.jsonl'), 'utf8');
  const step = log.split('\n').find((line) => line.includes('"msg":"step"'));
  return { seconds: (new Date(JSON.parse(step ?? '').time).getTime() - began) / 1000, peaks };
}

/** Seconds until the command exits. A language model generates one token. */
async function answered(place: Place, { kind }: StartCase, asked: readonly string[]): Promise<number> {
  if (kind === 'texts') await writeFile(path.join(place.cwd, 'asked.txt'), asked.join());
  const files = kind === 'texts' ? ['asked.txt'] : asked;
  const args = kind === 'language' ? ['generate', 'out', ...asked, '--tokens', '1'] : ['predict', 'out', ...files];
  const { status, said, seconds } = await runThaw(args, place);
  if (status !== 0) throw new Error(`thaw ${args[0]} exited with ${status}:\n${said}`);
  return seconds;
}

async function peerSeconds(folder: string, options: StartCase & { work: string; samples: readonly string[] }) {
  const python = await requirePython(options.kind === 'clips' ? videoPython() : peftPython());
  const began = Date.now();
  const { doneAt } = await runPeer<{ doneAt: number }>(python, 'engine/start.py', folder, options);
  return (doneAt - began) / 1000;
}
