import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { writeFile } from 'node:fs/promises';
import { createServer } from 'node:https';
import path from 'node:path';
import { it } from 'node:test';
import { makeAuthority, makeCertificate } from '@thaw/common/certificates/make-certificates.ts';
import { compiledProgram } from '../../test/support/compiled-program.ts';
import { temporaryFolder } from '../../test/support/fixtures/temporary-folder.ts';
import { listenOnLoopback } from '../../test/support/loopback-server.ts';

const settings = { data: { image: 'thaw', trainerImage: 'thaw-trainer' } };
const secret = { data: { key: Buffer.alloc(32).toString('base64') } };
const lease = { metadata: { resourceVersion: '1' }, spec: { holderIdentity: 'another' } };

it('an operator that is waiting for the lease exits cleanly on SIGTERM', async (context) => {
  const validity = { from: new Date(), days: 1 };
  const { cert, key } = await makeCertificate(
    await makeAuthority(validity),
    { role: 'operator', job: 'any' },
    validity,
  );
  const server = createServer({ cert, key }, ({ url = '' }, response) => {
    const held = {
      'configmaps/thaw-operator': settings,
      'secrets/thaw-operator-key': secret,
      'leases/thaw-operator': lease,
    };
    const [, found] = Object.entries(held).find(([place]) => url.endsWith(place)) ?? [];
    response.writeHead(found ? 200 : 404).end(JSON.stringify(found || { reason: 'NotFound', message: url }));
    if (found === lease) server.emit('leaseRead');
  });
  const host = await listenOnLoopback(context, server);
  const kubeconfig = path.join(await temporaryFolder(context), 'kubeconfig');
  const address = `https://${host}`;
  const config = {
    clusters: [{ name: 'test', cluster: { server: address, 'insecure-skip-tls-verify': true } }],
    users: [{ name: 'test', user: { token: 'a-token' } }],
    contexts: [{ name: 'test', context: { cluster: 'test', user: 'test' } }],
    'current-context': 'test',
  };
  await writeFile(kubeconfig, JSON.stringify(config));
  const operator = spawn(process.execPath, [await compiledProgram('operator')], {
    env: { ...process.env, KUBECONFIG: kubeconfig, THAW_NAMESPACE: 'thaw-system', THAW_METRICS_LISTEN: '' },
    stdio: 'ignore',
  });
  context.after(() => void operator.kill('SIGKILL'));
  const early = once(operator, 'exit').then(([status]) => assert.fail(`it ended by itself with status ${status}`));
  await Promise.race([once(server, 'leaseRead'), early]);
  operator.kill('SIGTERM');
  assert.deepEqual(await once(operator, 'exit'), [0, null]);
});
