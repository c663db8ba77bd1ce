import assert from 'node:assert/strict';
import { it } from 'node:test';
import { metricsListen, metricsListenOf } from './metrics-listen.ts';

for (const [given, listen, ofThirdTrainer] of [
  ['', '127.0.0.1:0', '127.0.0.1:0'],
  ['0.0.0.0:9400', '0.0.0.0:9400', '0.0.0.0:9403'],
  ['[::]:9400', '[::]:9400', '[::]:9403'],
  ['gpu-box.local:0', 'gpu-box.local:0', 'gpu-box.local:0'],
  [':9400', ':9400', ':9403'],
] as const) {
  it(`THAW_METRICS_LISTEN="${given}" resolves to ${listen}, and to ${ofThirdTrainer} for trainer-2`, () => {
    assert.equal(metricsListen({ THAW_METRICS_LISTEN: given }), listen);
    assert.equal(metricsListenOf(listen, 2), ofThirdTrainer);
  });
}

for (const given of ['9400', '0.0.0.0', '0.0.0.0:', '0.0.0.0:65536', '::1:9400', 'http://0.0.0.0:9400']) {
  it(`THAW_METRICS_LISTEN="${given}" is rejected`, () => {
    assert.throws(() => metricsListen({ THAW_METRICS_LISTEN: given }), {
      code: 'SettingInvalid',
      message: /^THAW_METRICS_LISTEN: found ".*"; expected host:port, such as 0\.0\.0\.0:9400/,
    });
  });
}
