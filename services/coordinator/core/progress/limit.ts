// Finds what limits a job, from the trainers' recent heartbeats. A GPU is the limit only while it is measured to be busy.
// Otherwise, the limit is the largest cause of its idle time: a wait of the trainer, or the host's own work.

import { sumOf } from '@thaw/common/data/sum.ts';
import { type Resource, resources } from '@thaw/results/outlook.ts';
import { type History, type Limit, type Reading, spent } from './pace.ts';

/** The share of the time from which a GPU counts as busy. */
const busyShareMin = 0.8;
/** A GPU must also have been busy in this last part of the history. */
const latestSeconds = 10;

/** The shares of the time between two heartbeats. */
interface Shares {
  of(resource: Resource): number;
  /** Undefined unless both heartbeats have measured it. */
  readonly gpu: number | undefined;
  readonly isLoading: boolean;
}

/** The others spend a slow trainer's time in the exchange, so only the trainer that waits least for peers counts. */
export function limitingResource(histories: readonly History[]): Limit | null {
  const waiting = ({ of }: Shares): number => of('exchange') + of('idle');
  const [busiest] = histories
    .flatMap(({ recent }) => {
      const whole = sharesOf(recent);
      return whole ? [{ recent, whole }] : [];
    })
    .sort((a, b) => waiting(a.whole) - waiting(b.whole));
  if (!busiest) return null;
  const { recent, whole } = busiest;
  const end = recent.at(-1)?.clock ?? 0;
  const latest = sharesOf(recent.filter(({ clock }) => clock >= end - latestSeconds)) ?? whole;
  const limit = limitIn(whole);
  return limit === 'gpu' || whole.gpu === undefined ? limitIn(latest.gpu === undefined ? whole : latest) : limit;
}

function sharesOf(readings: readonly Reading[]): Shares | null {
  const [first, last] = [readings[0], readings.at(-1)];
  if (!first || !last || last.clock <= first.clock) return null;
  const seconds = last.clock - first.clock;
  const [before, after] = [first.gpuBusySeconds, last.gpuBusySeconds];
  return {
    of: (resource) => spent(first, last, resource) / seconds,
    gpu: before === undefined || after === undefined ? undefined : (after - before) / seconds,
    isLoading: last.phase === 'loading',
  };
}

function limitIn({ of, gpu, isLoading }: Shares): Limit {
  // Idle time is a limit only while the trainer loads or compiles the model.
  const candidates = resources.filter((resource) => resource !== 'idle' || isLoading);
  const largest = (some: readonly Resource[]): Resource =>
    some.reduce((most, one) => (of(one) > of(most) ? one : most));
  if (gpu === undefined) return largest(candidates);
  const work = of('recomputation') > of('compute') ? 'recomputation' : undefined;
  if (gpu >= busyShareMin) return work ?? 'gpu';
  const waits = resources.filter((resource) => resource !== 'compute' && resource !== 'recomputation');
  const wait = largest(waits.filter((resource) => candidates.includes(resource)));
  // The GPU's idle time that no wait explains.
  const host = 1 - gpu - sumOf(waits.map(of));
  return of(wait) > Math.max(0, host) ? wait : (work ?? 'host');
}
