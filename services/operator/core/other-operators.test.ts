import assert from 'node:assert/strict';
import { it } from 'node:test';
import type { Deployment } from '../objects/kubernetes.ts';
import { isLeftToOther } from './other-operators.ts';

function operator(namespace: string, variable: { readonly value?: string }, replicas = 1): Deployment {
  const containers = [{ name: 'operator', env: [{ name: 'THAW_ONLY_NAMESPACE', ...variable }] }];
  const metadata = { name: 'thaw-operator', namespace };
  return {
    apiVersion: 'apps/v1',
    kind: 'Deployment',
    metadata,
    spec: { replicas, template: { spec: { containers } } },
  };
}

for (const [what, other, isLeft] of [
  ['an operator installed there', operator('team', {}), true],
  ['an operator installed there that serves several namespaces', operator('team', { value: 'lab, team' }), true],
  ['an operator that is scaled to zero', operator('team', {}, 0), false],
  ['an operator installed there that serves only other namespaces', operator('team', { value: 'lab' }), false],
  ['an operator that claims it from another namespace', operator('lab', { value: 'team' }), false],
] as const) {
  it(`the operator ${isLeft ? 'cedes' : 'does not cede'} control of a namespace to ${what}`, () => {
    assert.equal(isLeftToOther('team', 'thaw-system', [other]), isLeft);
  });
}

it('an operator does not mistake itself for a competing operator', () => {
  assert.equal(isLeftToOther('team', 'team', [operator('team', {})]), false);
});

it('an operator does not manage a namespace in which another operator is installed', () => {
  assert.equal(isLeftToOther('team', 'thaw-system', [operator('lab', {}), operator('team', {})]), true);
  assert.equal(isLeftToOther('team', 'thaw-system', []), false);
});
