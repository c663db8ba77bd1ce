import assert from 'node:assert/strict';
import { it } from 'node:test';
import type { FineTuneSweep } from '@thaw/cluster/fine-tune-sweep.ts';
import { Registry } from 'prom-client';
import { sweepMetrics } from './metrics.ts';
import { aJob } from './testing/some-facts.ts';

it("sweep metrics report the trial counts and each trial's latest score", async () => {
  const standing = { epochs: 3, value: 0.8, loss: 1 };
  const trials = [
    { number: 1, state: 'paused', settings: 'l2 0.1', standings: [standing, { ...standing, value: 0.9 }] },
    { number: 2, state: 'running', settings: 'l2 0.2', standings: [] },
  ];
  const { metadata } = aJob();
  const status = { state: 'Training', trials };
  const sweep = { metadata: { ...metadata, name: 'rates' }, spec: {}, status } as unknown as FineTuneSweep;
  const registry = new Registry();
  sweepMetrics(registry, () => new Map([['team/rates', sweep]]));
  const told = async (name: string): Promise<string[]> =>
    (await registry.getSingleMetricAsString(name)).split('\n').filter((line) => !/^#| 0$/.test(line));
  const own = 'finetunesweep="rates",finetunesweep_namespace="team"';
  assert.deepEqual(await told('thaw_operator_sweep_trials'), [
    `thaw_operator_sweep_trials{${own},state="running"} 1`,
    `thaw_operator_sweep_trials{${own},state="paused"} 1`,
  ]);
  assert.deepEqual(await told('thaw_operator_trial_result'), [
    `thaw_operator_trial_result{${own},finetunejob="rates-1",settings="l2 0.1"} 0.9`,
  ]);
});

it("sweep metrics report each sweep's state and reason, and count trials in every state", async () => {
  const { metadata } = aJob();
  const trials = ['trained', 'failed', 'impossible', 'failed'].map((state) => ({ state, standings: [] }));
  const statuses = { new: undefined, old: { state: 'Failed', reason: 'SweepFailed', trials } };
  const sweeps = Object.entries(statuses).map(
    ([name, status]) => [name, { metadata: { ...metadata, name }, status } as unknown as FineTuneSweep] as const,
  );
  const registry = new Registry();
  sweepMetrics(registry, () => new Map(sweeps));
  assert.deepEqual((await registry.metrics()).match(/state=".*\} [1-9]$/gm), [
    'state="Pending",reason=""} 1',
    'state="Failed",reason="SweepFailed"} 1',
    'state="trained"} 1',
    'state="failed"} 2',
    'state="impossible"} 1',
  ]);
});
