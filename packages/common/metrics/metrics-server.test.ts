import assert from 'node:assert/strict';
import { it } from 'node:test';
import { Gauge, Registry } from 'prom-client';
import { createRegistry, startMetricsServer } from './metrics-server.ts';

const listen = '127.0.0.1:0';

it('the metrics server has endpoints for Prometheus metrics, liveness and readiness', async () => {
  const registry = createRegistry();
  new Gauge({ name: 'thaw_test', help: 'A gauge.', registers: [registry] }).set(3);
  let reason: string | null = null;
  let away: string | null = 'loading';
  const server = await startMetricsServer({ registry, listen, unhealthy: () => reason, unready: () => away });
  try {
    const base = `http://${server.address}`;
    assert.equal(base, `http://127.0.0.1:${server.port}`);
    const answered = async (path: string) => {
      const response = await fetch(`${base}${path}`);
      return [response.status, await response.text()] as const;
    };
    assert.match((await answered('/metrics'))[1], /^thaw_test 3$/m);
    assert.match((await answered('/metrics?name[]=thaw_test'))[1], /^thaw_test 3$/m);
    assert.deepEqual(await answered('/healthz'), [200, 'ok\n']);
    assert.deepEqual(await answered('/ready'), [503, 'loading\n']);
    reason = 'the broker is gone';
    away = null;
    assert.deepEqual(await answered('/healthz?verbose'), [503, 'the broker is gone\n']);
    assert.deepEqual(await answered('/ready'), [200, 'ok\n']);
    assert.equal((await answered('/other'))[0], 404);
  } finally {
    await server.close();
  }
});

it('Node.js process metrics are exported both under their standard names and with a thaw_ prefix', async () => {
  const names = new Set((await createRegistry().getMetricsAsJSON()).map(({ name }) => name));
  const standard = [...names].filter((name) => !name.startsWith('thaw_'));
  for (const name of ['process_cpu_seconds_total', 'process_resident_memory_bytes', 'nodejs_eventloop_lag_seconds']) {
    assert.ok(standard.includes(name), name);
  }
  const released = [...names].filter((name) => name.startsWith('thaw_'));
  assert.deepEqual(
    released,
    standard.map((name) => `thaw_${name}`),
  );
});

it("a scrape returns Prometheus text format with the process's labels", async (context) => {
  const registry = createRegistry({ job: 'digits' });
  new Gauge({ name: 'thaw_test', help: 'A gauge.', registers: [registry] }).set(3);
  const server = await startMetricsServer({ registry, listen });
  context.after(() => server.close());
  const response = await fetch(`http://${server.address}/metrics`);
  assert.equal(response.headers.get('content-type'), 'text/plain; version=0.0.4; charset=utf-8');
  assert.match(await response.text(), /^thaw_test\{job="digits"\} 3$/m);
});

it('a scrape that hangs does not keep the server from closing', { timeout: 60_000 }, async () => {
  const registry = new Registry();
  const isUnlabeled = new Promise<void>((asked) => {
    const collect = () => new Promise<void>(() => asked());
    new Gauge({ name: 'thaw_slow', help: 'A gauge that never answers.', registers: [registry], collect });
  });
  const server = await startMetricsServer({ registry, listen });
  const isCutOff = assert.rejects(fetch(`http://${server.address}/metrics`), /fetch failed/);
  await isUnlabeled;
  await server.close();
  await isCutOff;
});

it("the metrics server's /ready endpoint returns 503 by default when the process is unhealthy", async () => {
  const server = await startMetricsServer({ registry: createRegistry(), listen, unhealthy: () => 'the job is over' });
  try {
    const response = await fetch(`http://${server.address}/ready`);
    assert.deepEqual([response.status, await response.text()], [503, 'the job is over\n']);
  } finally {
    await server.close();
  }
});

it('a metrics server that cannot bind reports the address', async () => {
  const options = { registry: createRegistry(), listen: '192.0.2.1:9400' };
  await assert.rejects(startMetricsServer(options), {
    code: 'SettingInvalid',
    message: /^cannot serve metrics on 192\.0\.2\.1:9400: .*EADDRNOTAVAIL/,
  });
});
