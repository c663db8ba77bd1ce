// Servers and a proxy run on loopback. Nonexistent host names are requested only through the proxy.

import assert from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import { createServer, type RequestListener } from 'node:http';
import { createServer as createSecureServer } from 'node:https';
import path from 'node:path';
import { afterEach, type TestContext, test } from 'node:test';
import { temporaryFolder } from '../../../test/support/fixtures/temporary-folder.ts';
import { listeningPort, loopbackProxy } from '../../../test/support/loopback-proxy.ts';
import { selfSignedCertificate } from '../../../test/support/self-signed-certificate.ts';
import { configureNetwork, fetchExternal } from './external-fetch.ts';
import { reasonOf } from './fetch-failure.ts';
import { networkEnvironment } from './network-environment.ts';

const answer: RequestListener = (_request, response) => void response.end('here');
afterEach(() => configureNetwork(networkEnvironment({})));

async function textAt(address: string, headers: Record<string, string> = {}): Promise<string> {
  return (await fetchExternal(new URL(address), { headers })).text();
}

/** A server with a corporate certificate, and that certificate's file. */
async function companyServer(context: TestContext) {
  const pair = await selfSignedCertificate('models.invalid');
  const file = path.join(await temporaryFolder(context), 'company.pem');
  await writeFile(file, pair.cert);
  return { file, port: await listeningPort(context, createSecureServer({ ...pair }, answer)) };
}

test('a corporate CA from SSL_CERT_FILE or similar variables is trusted, directly and through a proxy', async (context) => {
  const { file, port } = await companyServer(context);
  const { url, asked } = await loopbackProxy(context, { answer, port });
  for (const variable of ['SSL_CERT_FILE', 'REQUESTS_CA_BUNDLE', 'CURL_CA_BUNDLE']) {
    configureNetwork(networkEnvironment({ [variable]: file }));
    assert.equal(await textAt(`https://127.0.0.1:${port}/`), 'here');
  }
  configureNetwork(networkEnvironment({ SSL_CERT_FILE: file, HTTPS_PROXY: url }));
  assert.equal(await textAt('https://models.invalid/'), 'here');
  assert.deepEqual(asked, ['CONNECT models.invalid:443']);
});

test('the error for an untrusted certificate suggests SSL_CERT_FILE, and says if that CA file is missing', async (context) => {
  const { port } = await companyServer(context);
  const reason = (): Promise<unknown> => textAt(`https://127.0.0.1:${port}/`).catch(reasonOf);
  assert.match(String(await reason()), /^fetch failed: self-signed certificate; .*SSL_CERT_FILE[^(]*$/);
  configureNetwork(networkEnvironment({ SSL_CERT_FILE: '/nowhere/company.pem' }));
  assert.match(String(await reason()), /self-signed.* \(SSL_CERT_FILE .*\/nowhere\/company\.pem.*ENOENT/);
});

test('hosts in a NO_PROXY CIDR range bypass the proxy', async (context) => {
  const near = `http://127.0.0.1:${await listeningPort(context, createServer(answer))}/`;
  const { url, asked } = await loopbackProxy(context, { answer });
  configureNetwork(networkEnvironment({ HTTP_PROXY: url, NO_PROXY: '127.0.0.0/8' }));
  for (const address of [near, 'http://models.invalid/']) assert.equal(await textAt(address), 'here');
  assert.deepEqual(asked, ['GET http://models.invalid/']);
});

test('an invalid proxy URL is rejected with its variable name, without revealing the password', async () => {
  for (const [value, found] of [
    ['socks5://me:hunter2@127.0.0.1:1080', 'socks5:'],
    ['http://me:hunter2@', 'an invalid URL'],
    ['me:hunter2%@127.0.0.1:1', 'invalid percent-encoding'],
  ] as const) {
    configureNetwork(networkEnvironment({ HTTPS_PROXY: value }));
    await assert.rejects(textAt('https://models.invalid/'), {
      code: 'SettingInvalid',
      message: new RegExp(`^(?!.*hunter2)HTTPS_PROXY: found ${found}`),
    });
  }
});

test('an invalid header value is rejected with the header name, without revealing the value', async () => {
  await assert.rejects(textAt('http://127.0.0.1:1/', { authorization: 'Bearer first\nsecond' }), {
    code: 'SettingInvalid',
    message: /^(?!.*(first|second)).*authorization: .*line break/s,
  });
});
