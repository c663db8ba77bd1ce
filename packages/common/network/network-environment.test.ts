import assert from 'node:assert/strict';
import { test } from 'node:test';
import { networkEnvironment } from './network-environment.ts';

test('lowercase proxy variables take precedence, and a blank proxy counts as unset', () => {
  const upper = { HTTP_PROXY: 'A', HTTPS_PROXY: ' B\n', NO_PROXY: 'C' };
  for (const [env, expected] of [
    [{}, ['', '', '']],
    [upper, ['A', 'B', 'C']],
    [{ ...upper, http_proxy: ' a ', https_proxy: 'b', no_proxy: 'c' }, ['a', 'b', 'c']],
    [{ ...upper, http_proxy: ' ', no_proxy: '' }, ['A', 'B', '']],
  ] as const) {
    const { httpProxy, httpsProxy, noProxy } = networkEnvironment(env);
    assert.deepEqual([httpProxy, httpsProxy, noProxy], expected);
  }
});

test('CA bundle paths are read from the environment variables that are not empty', () => {
  const { certificateFiles } = networkEnvironment({ NODE_EXTRA_CA_CERTS: 'a', CURL_CA_BUNDLE: '', SSL_CERT_FILE: 'b' });
  assert.deepEqual(certificateFiles, [
    ['SSL_CERT_FILE', 'b'],
    ['NODE_EXTRA_CA_CERTS', 'a'],
  ]);
});
