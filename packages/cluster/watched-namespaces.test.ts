import assert from 'node:assert/strict';
import { test } from 'node:test';
import { watchedNamespacesOf } from './watched-namespaces.ts';

const name = 'THAW_ONLY_NAMESPACE';

for (const [what, env, reach] of [
  ['all namespaces if THAW_ONLY_NAMESPACE is unset', [{ name: 'HOME', value: '/tmp' }], null],
  ['all namespaces if THAW_ONLY_NAMESPACE is blank', [{ name, value: ' , ' }], null],
  ['each namespace in THAW_ONLY_NAMESPACE, without duplicates', [{ name, value: 'b, a,,b' }], ['b', 'a']],
  ['its own namespace if Kubernetes supplies the value of THAW_ONLY_NAMESPACE', [{ name }], ['team']],
] as const) {
  test(`the operator watches ${what}`, () => {
    const spec = { template: { spec: { containers: [{}, { env }] } } };
    assert.deepEqual(watchedNamespacesOf({ metadata: { namespace: 'team' }, spec }), reach);
  });
}
