import assert from 'node:assert/strict';
import { test } from 'node:test';
import { watchedNamespacesOf } from './watched-namespaces.ts';

const name = 'THAW_ONLY_NAMESPACE';

for (const [what, env, reach] of [
  ['all namespaces without its variable', [{ name: 'HOME', value: '/tmp' }], null],
  ['all namespaces where the variable names none', [{ name, value: ' , ' }], null],
  ['each namespace that is named, once', [{ name, value: 'b, a,,b' }], ['b', 'a']],
  ['its own namespace where Kubernetes fills the value in', [{ name }], ['team']],
] as const) {
  test(`an operator serves ${what}`, () => {
    const spec = { template: { spec: { containers: [{}, { env }] } } };
    assert.deepEqual(watchedNamespacesOf({ metadata: { namespace: 'team' }, spec }), reach);
  });
}
