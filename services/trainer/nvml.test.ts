import assert from 'node:assert/strict';
import { it } from 'node:test';
import { openGpuMonitor } from './nvml.ts';

/** Libraries in which the matching functions return NVML_ERROR_NOT_SUPPORTED and all others succeed. */
const failing = (functions: RegExp) => () => (declaration: string) => async () => (functions.test(declaration) ? 3 : 0);

it('values that NVML does not support are null, not zero', async () => {
  const read = openGpuMonitor(assert.fail, { load: failing(/MemoryInfo|UtilizationRates/) });
  assert.deepEqual(await read(), { memory: null, utilization: null });
});

it('the GPU monitor reports why NVML is unavailable instead of throwing', async () => {
  for (const [load, expected] of [
    [() => assert.fail('no such library'), /no such library/],
    [failing(/nvmlInit/), /nvmlInit failed with status 3/],
    [failing(/GetUuid/), /cuDeviceGetUuid failed/],
    [failing(/ByUUID/), /no device with UUID 0{8}-0{4}-0{4}-0{4}-0{12}$/],
  ] as const) {
    const reasons: string[] = [];
    assert.equal(await openGpuMonitor((reason) => reasons.push(reason), { load })(), null);
    assert.match(reasons.join(), expected);
  }
});

for (const blocked of ['nvmlInit', 'MemoryInfo']) {
  it(`a blocked ${blocked} gives no readings, and is called only once`, async (context) => {
    const keepAlive = setInterval(() => undefined, 1000);
    context.after(() => clearInterval(keepAlive));
    let calls = 0;
    const load = () => (declaration: string) => async () =>
      declaration.includes(blocked) ? new Promise(() => calls++) : 0;
    const read = openGpuMonitor(assert.fail, { load, milliseconds: 1 });
    assert.deepEqual([await read(), await read(), calls], [null, null, 1]);
  });
}
