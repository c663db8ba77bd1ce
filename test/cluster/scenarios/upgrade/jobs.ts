// The jobs that exist during an upgrade. Each has its own seed, so that it cannot reuse another's cached stages, and
// keeps its last weights, which depend on every step.

import { parse } from 'yaml';
import { aTinyJob } from '../../../support/fixtures/tiny-job.ts';

const resources = { requests: { cpu: '50m', memory: '256Mi', 'ephemeral-storage': '100Mi' } };

function aSpec(seed: number, epochs: number, learningRate = 0.002): object {
  const stages = [{ name: 'last-block', trainable: ['head/**', 'last(1)'], epochs, learningRate }];
  const changes = {
    train: { seed, schedule: { stages } },
    trainers: { resources },
    output: { uri: undefined, weights: 'last' },
  };
  return (parse(aTinyJob({ spec: changes })) as { readonly spec: object }).spec;
}

export const specs = { finished: aSpec(1, 2), suspended: aSpec(2, 200), training: aSpec(3, 1600) };

const rates = [0.002, 0.0002];

/** The jobs of the sweep's trials, in their order. */
export const trialSpecs = rates.map((rate) => aSpec(4, 200, rate));

/** One trial at a time, so that the first one pauses while the second trains. */
export const sweepSpec = {
  job: aSpec(4, 200),
  parameters: { 'train.schedule.stages[0].learningRate': { values: rates } },
  halving: { factor: 2, epochs: 100 },
  atOnce: 1,
};
