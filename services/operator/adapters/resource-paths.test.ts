import assert from 'node:assert/strict';
import { test } from 'node:test';
import { pathOf } from './resource-paths.ts';

test("each kind's path has its API group and plural", () => {
  for (const [kind, path] of Object.entries({
    ConfigMap: '/api/v1/configmaps',
    Event: '/api/v1/events',
    PersistentVolumeClaim: '/api/v1/persistentvolumeclaims',
    Pod: '/api/v1/pods',
    Secret: '/api/v1/secrets',
    Service: '/api/v1/services',
    Deployment: '/apis/apps/v1/deployments',
    NetworkPolicy: '/apis/networking.k8s.io/v1/networkpolicies',
    Lease: '/apis/coordination.k8s.io/v1/leases',
  })) {
    assert.equal(pathOf(kind, null), path);
  }
  assert.throws(() => pathOf('Node', null), /kind Node/);
});

test('a namespace and a name are one path segment each, whatever characters they contain', () => {
  assert.equal(pathOf('Pod', 'a/b', 'c?d'), '/api/v1/namespaces/a%2Fb/pods/c%3Fd');
});
