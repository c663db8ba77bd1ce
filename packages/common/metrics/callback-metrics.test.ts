import assert from 'node:assert/strict';
import { it } from 'node:test';
import { Registry } from 'prom-client';
import { callbackCounters, callbackGauges, labeledCallbackCounter, labeledCallbackGauge } from './callback-metrics.ts';

it('a Prometheus gauge is omitted from a scrape while its callback returns null', async () => {
  const registry = new Registry();
  let loss: number | null = null;
  callbackGauges(registry)('loss', 'A loss.', () => loss);
  labeledCallbackCounter(registry, {
    name: 'lost',
    help: 'Who.',
    labelNames: ['who'],
    read: () => [[{ who: 'a' }, 2]],
  });
  const told = async (): Promise<string[]> =>
    (await registry.metrics()).split('\n').filter((line) => line !== '' && !line.startsWith('#'));
  assert.deepEqual(await told(), ['lost{who="a"} 2']);
  loss = 0;
  assert.deepEqual(await told(), ['loss 0', 'lost{who="a"} 2']);
  loss = null;
  assert.deepEqual(await told(), ['lost{who="a"} 2'], 'and what is counted elsewhere is not counted twice');
});

it('each Prometheus scrape reads the current labels and values from the metric callbacks', async () => {
  const registry = new Registry();
  let [who, steps] = ['a', 2];
  labeledCallbackGauge(registry, { name: 'busy', help: 'Who.', labelNames: ['who'], read: () => [[{ who }, 1]] });
  callbackCounters(registry)('steps', 'Steps.', () => steps);
  const told = async () => (await registry.metrics()).match(/^\w.*$/gm);
  assert.deepEqual(await told(), ['busy{who="a"} 1', 'steps 2']);
  [who, steps] = ['b', 5];
  assert.deepEqual(await told(), ['busy{who="b"} 1', 'steps 5']);
});
