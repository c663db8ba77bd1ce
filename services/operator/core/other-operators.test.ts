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
  ["the team's own", operator('team', {}), true],
  ["the team's own, which serves a list", operator('team', { value: 'lab, team' }), true],
  ['one that is scaled to nothing', operator('team', {}, 0), false],
  ['one that runs there and serves others', operator('team', { value: 'lab' }), false],
  ['one that claims the namespace from elsewhere', operator('lab', { value: 'team' }), false],
] as const) {
  it(`a namespace is ${isLeft ? '' : 'not '}left to ${what}`, () => {
    assert.equal(isLeftToOther('team', 'thaw-system', [other]), isLeft);
  });
}

it('an operator does not give way to itself', () => {
  assert.equal(isLeftToOther('team', 'team', [operator('team', {})]), false);
});

it('one operator of the team is enough, and without any the namespace is served', () => {
  assert.equal(isLeftToOther('team', 'thaw-system', [operator('lab', {}), operator('team', {})]), true);
  assert.equal(isLeftToOther('team', 'thaw-system', []), false);
});
