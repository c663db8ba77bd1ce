import assert from 'node:assert/strict';
import { it } from 'node:test';
import { namespacesManagedBy, restrictToNamespaces } from './managed-namespaces.ts';
import { isOperator } from './operators.ts';

function anOperator(...env: readonly object[]) {
  const metadata = { name: 'thaw-operator', namespace: 'ops', labels: { 'app.kubernetes.io/name': 'thaw-operator' } };
  const spec = {
    replicas: 2,
    template: { metadata, spec: { serviceAccountName: 'own', containers: [{ image: 'thaw:7', env }] } },
  };
  return { apiVersion: 'apps/v1', kind: 'Deployment', metadata, spec };
}

const only = (value: string) => ({ name: 'THAW_ONLY_NAMESPACE', value });

it('an operator restricted to some namespaces gets a RoleBinding in each, and no ClusterRoleBinding', () => {
  const rights = { apiVersion: 'v1', roleRef: { name: 'thaw-operator' }, subjects: [{ namespace: 'ops' }] };
  const binding = { ...rights, kind: 'ClusterRoleBinding', metadata: { name: 'thaw-operator' } };
  const own = { name: 'THAW_LOG_LEVEL', value: 'debug' };
  assert.deepEqual(restrictToNamespaces([binding, anOperator(own)], ['a', 'b']), [
    ...['a', 'b'].map((namespace) => ({
      ...rights,
      kind: 'RoleBinding',
      metadata: { name: 'thaw-operator-of-ops', namespace },
    })),
    anOperator(own, only('a,b')),
  ]);
});

it('reinstalling the operator preserves its managed namespaces, unless the manifests specify others', () => {
  const installed = [anOperator(only('a,b'))];
  assert.deepEqual(
    [namespacesManagedBy(installed, [anOperator()]), namespacesManagedBy(installed, [anOperator(only('c'))])],
    [['a', 'b'], null],
  );
});

it('the CLI recognizes an installed operator by its Deployment, not by its ServiceAccount', () => {
  assert.equal(isOperator({ ...anOperator(), kind: 'ServiceAccount' }), false);
});
