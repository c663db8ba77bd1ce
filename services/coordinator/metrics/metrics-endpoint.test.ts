import assert from 'node:assert/strict';
import { it, type TestContext } from 'node:test';
import { openMetricsEndpoint } from './metrics-endpoint.ts';
import { readingOf } from './progress-metrics.ts';

async function anEndpoint(context: TestContext) {
  const endpoint = await openMetricsEndpoint('127.0.0.1:0');
  context.after(() => endpoint.close());
  const get = (route: string) => fetch(`http://${endpoint.address}${route}`);
  const series = async () => (await (await get('/metrics')).text()).match(/^thaw_coordinator_.*/gm);
  return { endpoint, get, series };
}

it('while indexing its dataset, a coordinator serves metrics and is healthy but not ready', async (context) => {
  const { endpoint, get, series } = await anEndpoint(context);
  endpoint.indexing('clips', () => ({ isRemote: true, isWaitingForBucket: false, listed: 3000 }));
  assert.deepEqual(await series(), [
    'thaw_coordinator_operation_info{operation="Indexing",finetunejob="clips"} 1',
    'thaw_coordinator_bottleneck_info{resource="bucket",finetunejob="clips"} 1',
    'thaw_coordinator_samples_done{action="listed",finetunejob="clips"} 3000',
    'thaw_coordinator_progress_ratio{finetunejob="clips"} 0',
  ]);
  assert.deepEqual([(await get('/healthz')).status, (await get('/ready')).status], [200, 503]);
});

it('a restarted coordinator exports no progress metrics until the job state is loaded', async (context) => {
  const { endpoint, series } = await anEndpoint(context);
  endpoint.indexing('clips', () => ({ isRemote: true, isWaitingForBucket: true, listed: null }));
  assert.deepEqual(await series(), [
    'thaw_coordinator_operation_info{operation="WaitingForBucket",finetunejob="clips"} 1',
    'thaw_coordinator_bottleneck_info{resource="bucket",finetunejob="clips"} 1',
  ]);
});

it('the remaining-time metric is absent until it is estimated, and 0 at the end', () => {
  const left = (progress: object) => readingOf({ progress, trainersAsked: 2 } as never).remainingSeconds;
  assert.deepEqual([left({ ratio: 0 }), left({ remainingSeconds: 30 }), left({ ratio: 1 })], [undefined, 30, 0]);
});
