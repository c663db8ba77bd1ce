import assert from 'node:assert/strict';
import { it } from 'node:test';
import { openGpuMonitor } from './nvml.ts';

/** Libraries in which the matching functions return NVML_ERROR_NOT_SUPPORTED and all others succeed. */
const failing = (functions: RegExp) => () => (declaration: string) => () => (functions.test(declaration) ? 3 : 0);

it('values that NVML does not support are null, not zero', () => {
  const gpu = openGpuMonitor(assert.fail, failing(/MemoryInfo|UtilizationRates/));
  assert.deepEqual([gpu?.memory(), gpu?.utilization()], [null, null]);
});

it('the GPU monitor reports why NVML is unavailable instead of throwing', () => {
  for (const [load, expected] of [
    [() => assert.fail('no such library'), /no such library/],
    [failing(/nvmlInit/), /nvmlInit failed with status 3/],
    [failing(/GetUuid/), /cuDeviceGetUuid failed/],
    [failing(/ByUUID/), /no device with UUID 0{8}-0{4}-0{4}-0{4}-0{12}$/],
  ] as const) {
    const reasons: string[] = [];
    const gpu = openGpuMonitor((reason) => reasons.push(reason), load);
    assert.equal(gpu, null);
    assert.match(reasons.join(), expected);
  }
});
