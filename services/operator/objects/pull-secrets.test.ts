import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { KubernetesObject } from './kubernetes.ts';
import { pullSecretsOf, withPullSecrets } from './pull-secrets.ts';
import { settingsOf } from './settings.ts';

test("job pods use the operator's imagePullSecrets, unless the job sets its own", () => {
  const data = { image: 'a', trainerImage: 'b', imagePullSecrets: 'one, two' };
  const settings = settingsOf(data, 'thaw-system');
  const secretsIn = (kind: string, spec: object): unknown => {
    const object = { apiVersion: 'v1', kind, metadata: { name: 'x', namespace: 'y' }, spec: { template: { spec } } };
    const made = withPullSecrets(object as KubernetesObject, settings) as typeof object;
    return (made.spec.template.spec as { imagePullSecrets?: unknown }).imagePullSecrets;
  };
  assert.deepEqual(secretsIn('Deployment', {}), [{ name: 'one' }, { name: 'two' }]);
  assert.deepEqual(secretsIn('Deployment', { imagePullSecrets: [{ name: 'own' }] }), [{ name: 'own' }]);
  assert.equal(secretsIn('Service', {}), undefined);
  assert.deepEqual(pullSecretsOf({ imagePullSecrets: [] }), {});
});
