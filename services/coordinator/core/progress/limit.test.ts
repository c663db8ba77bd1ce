import assert from 'node:assert/strict';
import { it } from 'node:test';
import type { Resource } from '@thaw/results/outlook.ts';
import { limitingResource } from './limit.ts';
import { type History, nextHistory } from './pace.ts';

type Shares = Partial<Record<Resource | 'gpu', number>>;

/** A trainer that sends a heartbeat every second, and divides each second of a period into the same shares. */
function historyOf(...periods: readonly [seconds: number, Shares][]): History {
  const totals: Record<string, number> = {};
  let history: History | undefined;
  for (const shares of periods.flatMap(([seconds, shares]) => Array<Shares>(seconds).fill(shares))) {
    for (const [name, share] of Object.entries(shares)) totals[name] = (totals[name] ?? 0) + share;
    const { gpu: gpuBusySeconds, ...resourceSeconds } = totals;
    const usage = { rows: 0, computedRows: 0, resourceSeconds, gpuBusySeconds };
    history = nextHistory(history, { phase: 'training', step: 0, usage } as never);
  }
  return history as History;
}

const limitOf = (...periods: [number, Shares][]) => limitingResource([historyOf(...periods)]);

it('the GPU is the limit only from 80% busy time on', () => {
  assert.equal(limitOf([30, { compute: 1, gpu: 0.81 }]), 'gpu');
  assert.equal(limitOf([30, { compute: 1, gpu: 0.79 }]), 'host');
  // The GPU computes its queued kernels while the trainer waits.
  assert.equal(limitOf([30, { compute: 0.3, decoding: 0.7, gpu: 0.9 }]), 'gpu');
});

it('the largest cause of idle time is the limit, even if the trainer computes for longer', () => {
  for (const wait of ['decoding', 'bucket', 'cache', 'exchange'] as const) {
    assert.equal(limitOf([30, { compute: 0.7, [wait]: 0.3, gpu: 0.6 }]), wait);
    assert.equal(limitOf([30, { compute: 0.7, [wait]: 0.3, gpu: 0.2 }]), 'host');
  }
});

it('the GPU is no longer the limit after a few idle seconds', () => {
  assert.equal(limitOf([55, { compute: 1, gpu: 1 }], [4, { compute: 1, gpu: 0 }]), 'host');
});

it('a GPU whose busy time is unknown is never the limit', () => {
  assert.equal(limitOf([30, { compute: 1 }]), 'compute');
});

it('the trainer that the others wait for decides', () => {
  const waiting = historyOf([30, { compute: 0.2, exchange: 0.8, gpu: 0.2 }]);
  assert.equal(limitingResource([waiting, historyOf([30, { compute: 0.2, decoding: 0.8, gpu: 0.2 }])]), 'decoding');
});
