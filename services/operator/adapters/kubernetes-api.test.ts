import assert from 'node:assert/strict';
import { createServer } from 'node:https';
import type { AddressInfo, Socket } from 'node:net';
import { text } from 'node:stream/consumers';
import { after, before, beforeEach, describe, it } from 'node:test';
import { KubeConfig } from '@kubernetes/client-node/dist/config.js';
import { makeAuthority, makeCertificate } from '@thaw/common/certificates/make-certificates.ts';
import { type ApiRefusal, type KubernetesApi, kubernetesApi } from './kubernetes-api.ts';
import { requestBudget } from './request-budget.ts';

interface Seen {
  readonly line: string;
  readonly body: unknown;
  readonly type: string | undefined;
  readonly socket: Socket;
}

describe('the Kubernetes API client', () => {
  const seen: Seen[] = [];
  let answer = { status: 200, body: '{}' };
  let api: KubernetesApi;
  const budget = requestBudget(() => performance.now());
  let close = (): void => undefined;

  before(async () => {
    const validity = { from: new Date(), days: 1 };
    const authority = await makeAuthority(validity);
    const { cert, key } = await makeCertificate(authority, { role: 'coordinator', job: 'any' }, validity);
    const server = createServer({ cert, key }, async (request, response) => {
      const body = await text(request);
      seen.push({
        line: `${request.method} ${request.url}`,
        body: body === '' ? null : JSON.parse(body),
        type: request.headers['content-type'],
        socket: request.socket,
      });
      response.writeHead(answer.status).end(answer.body);
    });
    await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
    close = () => void server.close().closeAllConnections();
    const config = new KubeConfig();
    const { port } = server.address() as AddressInfo;
    config.loadFromClusterAndUser(
      { name: 'test', server: `https://127.0.0.1:${port}`, skipTLSVerify: true },
      { name: 'test', token: 'a-token' },
    );
    api = kubernetesApi(config, budget);
  });
  beforeEach(() => seen.splice(0));
  after(() => close());

  it('reuses its connection after a DELETE request with a body', async () => {
    answer = { status: 200, body: '{"kind": "Status"}' };
    await api.remove('/api/v1/namespaces/team/pods/one', { uid: 'u-1' });
    await api.patch('/api/v1/namespaces/team/pods/two', { spec: { replicas: 2 } });
    const [removal, patch] = seen;
    assert.deepEqual(removal?.body, { propagationPolicy: 'Background', preconditions: { uid: 'u-1' } });
    assert.deepEqual(
      [patch?.line, patch?.type],
      ['PATCH /api/v1/namespaces/team/pods/two', 'application/merge-patch+json'],
    );
    assert.equal(removal?.socket, patch?.socket);
  });

  it('tolerates AlreadyExists on create and NotFound on delete', async () => {
    const object = { apiVersion: 'v1', kind: 'Service', metadata: { name: 'one', namespace: 'team' } };
    answer = { status: 201, body: '{}' };
    assert.equal(await api.create(object), true);
    answer = { status: 409, body: '{"reason": "AlreadyExists", "message": "services \\"one\\" already exists"}' };
    assert.equal(await api.create(object), false);
    answer = { status: 404, body: '{"reason": "NotFound", "message": "not found"}' };
    await api.remove('/api/v1/namespaces/team/services/one');
  });

  it('asks the API server not to store the object of a dry run', async () => {
    answer = { status: 201, body: '{}' };
    await api.dryRun({ apiVersion: 'v1', kind: 'Pod', metadata: { name: 'one', namespace: 'team' } });
    assert.equal(seen[0]?.line, 'POST /api/v1/namespaces/team/pods?dryRun=All');
  });

  it('reports the reason for a rejected request, even if the rejection comes from a proxy', async () => {
    answer = { status: 403, body: '{"reason": "Forbidden", "message": "exceeded quota: small"}' };
    await assert.rejects(api.get('/any'), (refusal: ApiRefusal) => {
      assert.deepEqual([refusal.status, refusal.reason, refusal.message], [403, 'Forbidden', 'exceeded quota: small']);
      return true;
    });
    answer = { status: 502, body: '<html>bad gateway</html>' };
    await assert.rejects(api.get('/any'), {
      status: 502,
      message: /502: <html>bad gateway<\/html>$/,
    });
    answer = { status: 300, body: 'x'.repeat(201) };
    await assert.rejects(api.get('/any'), { status: 300, message: /300: x{200}$/ });
  });

  it('sends the method, content type and body that the API server expects for each operation', async () => {
    answer = { status: 200, body: '{"kind": "Pod"}' };
    const object = { apiVersion: 'v1', kind: 'Service', metadata: { name: 'one', namespace: 'team' } };
    const answers = [await api.get('/a'), await api.patchByName('/b', { b: 1 }), await api.replace('/c', { c: 1 })];
    assert.deepEqual(answers, new Array(3).fill({ kind: 'Pod' }));
    answer = { status: 200, body: '' };
    await api.create(object);
    await api.remove('/d');
    assert.deepEqual(
      seen.map(({ line, type, body }) => [line, type, body]),
      [
        ['GET /a', undefined, null],
        ['PATCH /b', 'application/strategic-merge-patch+json', { b: 1 }],
        ['PUT /c', 'application/json', { c: 1 }],
        ['POST /api/v1/namespaces/team/services', 'application/json', object],
        ['DELETE /d', 'application/json', { propagationPolicy: 'Background' }],
      ],
    );
  });

  it('counts a watch request against its rate limit', async () => {
    const taken = budget.taken;
    await assert.rejects(api.stream('/any?watch=true', AbortSignal.abort()), { name: 'AbortError' });
    assert.equal(budget.taken, taken + 1);
  });

  it('throws if a create or delete request fails with Conflict', async () => {
    answer = { status: 409, body: '{"reason": "Conflict", "message": "another uid"}' };
    const object = { apiVersion: 'v1', kind: 'Service', metadata: { name: 'one', namespace: 'team' } };
    await assert.rejects(api.create(object), { reason: 'Conflict' });
    await assert.rejects(api.remove('/any', { uid: 'u-1' }), { reason: 'Conflict' });
  });

  it('uses a separate connection for a watch request', async () => {
    const { signal } = new AbortController();
    answer = { status: 200, body: '{}' };
    await api.get('/any');
    assert.equal(await text(await api.stream('/any?watch=true', signal)), '{}');
    assert.notEqual(seen[0]?.socket, seen[1]?.socket);
    answer = { status: 410, body: '{"reason": "Expired", "message": "too old"}' };
    await assert.rejects(api.stream('/any?watch=true', signal), { status: 410, message: 'too old' });
  });
});

it('a kubeconfig without a cluster is rejected before any request', () => {
  const budget = requestBudget(() => 0);
  assert.throws(() => kubernetesApi(new KubeConfig(), budget), /no cluster/);
});
