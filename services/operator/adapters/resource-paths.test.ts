import assert from 'node:assert/strict';
import { test } from 'node:test';
import { pathOf } from './resource-paths.ts';

test('the API path of each Kubernetes kind contains its API group and plural name', () => {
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
  assert.throws(() => pathOf('Lamp', null), /kind Lamp/);
});

test('special characters in a namespace or object name are escaped in the API path', () => {
  assert.equal(pathOf('Pod', 'a/b', 'c?d'), '/api/v1/namespaces/a%2Fb/pods/c%3Fd');
});
