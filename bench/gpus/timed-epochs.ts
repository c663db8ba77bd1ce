// Runs a job on simulated GPUs, in one machine or on one host each, and times whole epochs from its events.

import { existsSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import path from 'node:path';
import { cpuSeconds } from '../../test/support/cpu-seconds.ts';
import { eventsOf, killAll, startThaw, type ThawProcess, until } from '../../test/support/thaw-process.ts';
import { type Host, withHosts } from '../allreduce/hosts.ts';
import { spreadOf } from '../harness/statistics.ts';

export interface Placement {
  readonly gpus: number;
  /** The speed of the links, if every GPU has a host of its own. */
  readonly megabits?: number | undefined;
  /** The index of the stage that is timed. Default: 0. */
  readonly stage?: number;
}

export interface EpochTimes {
  /** Seconds per step, with the exchange, and the exchange's part of that. */
  readonly stepSeconds: number;
  readonly exchangeSeconds: number;
  /** The wall time of an epoch, with its evaluation and checkpoint. */
  readonly epochSeconds: number;
  /** The CPU time of all processes in that epoch, per step and GPU. */
  readonly cpuSeconds: number;
}

type Wanted = Readonly<Record<'gpus' | 'epochs' | 'stage', number>>;

interface Where {
  readonly cwd: string;
  readonly env: NodeJS.ProcessEnv;
}

/** Returns the medians over `epochs` epochs of `job.yaml`. A trainer group's first epoch fills caches and is left out. */
export async function timedEpochs(
  { gpus, megabits, stage = 0 }: Placement,
  epochs: number,
  where: Where,
): Promise<EpochTimes> {
  const { cwd } = where;
  await rm(path.join(cwd, 'out'), { recursive: true, force: true });
  const run = ['run', 'job.yaml', '--out', 'out', '--json'];
  const env = { ...where.env, NULL_GPU_COUNT: String(megabits === undefined ? gpus : 1) };
  if (megabits === undefined)
    return measure(await startThaw([...run, '--trainers', `${gpus}`], { cwd, env }), [], { gpus, epochs, stage });
  return withHosts(gpus, megabits, async ([first, ...others]) => {
    const on = (host: Host, args: readonly string[]) => startThaw(args, { cwd, env, through: asMachine(host) });
    const address = `${first?.address}:7000`;
    const main = await on(first as Host, [...run, '--trainers', '1', '--certs', 'certs', '--listen', address]);
    const token = path.join('out', '.thaw', 'token');
    await until(main, () => existsSync(path.join(cwd, token)) && main.stdout().includes('trainerJoined'));
    const guests = await Promise.all(
      others.map((host) => on(host, ['join', address, '--certs', 'certs', '--token', token])),
    );
    return measure(main, guests, { gpus, epochs, stage });
  });
}

/** A host name and process IDs of its own keep a trainer from sharing memory with the others. */
function asMachine({ through, namespace }: Host): string[] {
  const own = ['unshare', '--uts', '--pid', '--fork', '--kill-child', '--mount-proc'];
  return [...through, ...own, 'sh', '-c', 'hostname "$0"; exec "$@"', namespace];
}

async function measure(main: ThawProcess, guests: readonly ThawProcess[], wanted: Wanted) {
  try {
    let found: EpochTimes[] = [];
    /** The CPU time so far, by the step at which an epoch ended. */
    const used = new Map<number, number>();
    while (found.length < wanted.epochs) {
      const { length } = main.stdout();
      await until(main, () => main.stdout().length > length);
      const step = Number(eventsOf(main.stdout()).findLast(({ kind }) => kind === 'epochTrained')?.step ?? 0);
      if (!used.has(step)) used.set(step, await cpuSecondsOf([main, ...guests]));
      found = wholeEpochs(main, wanted, used);
    }
    const median = (field: keyof EpochTimes): number => spreadOf(found.map((epoch) => epoch[field])).median;
    return {
      stepSeconds: median('stepSeconds'),
      exchangeSeconds: median('exchangeSeconds'),
      epochSeconds: median('epochSeconds'),
      cpuSeconds: median('cpuSeconds'),
    };
  } finally {
    await Promise.all([main, ...guests].map(killAll));
  }
}

async function cpuSecondsOf(commands: readonly ThawProcess[]): Promise<number> {
  const families = await Promise.all(commands.map((one) => one.family()));
  return cpuSeconds(families.flat().flatMap(({ pid, role }) => (role === 'other' ? [] : [pid])));
}

function wholeEpochs(main: ThawProcess, { gpus, stage }: Wanted, used: ReadonlyMap<number, number>): EpochTimes[] {
  const epochs: EpochTimes[] = [];
  let group = { trainers: 0, epochs: 0 };
  let last = { step: 0, at: 0 };
  for (const event of eventsOf(main.stdout())) {
    if (event.kind === 'generationStarted') group = { trainers: (event.trainers as string[]).length, epochs: 0 };
    if (event.kind !== 'epochTrained') continue;
    const now = { step: Number(event.step), at: Date.parse(String(event.at)) };
    const parts = event.secondsByPart as Record<string, number>;
    const perStep = (seconds = 0): number => seconds / (now.step - last.step);
    if (event.stage === stage && group.trainers === gpus && group.epochs++ > 0) {
      const stepSeconds = perStep(Object.values(parts).reduce((sum, part) => sum + part, 0));
      epochs.push({
        stepSeconds,
        exchangeSeconds: perStep(parts.exchange),
        epochSeconds: (now.at - last.at) / 1000,
        cpuSeconds: perStep(Number(used.get(now.step)) - Number(used.get(last.step))) / gpus,
      });
    }
    last = now;
  }
  return epochs;
}
