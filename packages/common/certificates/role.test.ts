import assert from 'node:assert/strict';
import { it } from 'node:test';
import { expectRole, type Identity, identityOf, identityUris } from './role.ts';

const cases: readonly { readonly names: string; readonly identity: Identity | null }[] = [
  { names: 'URI:thaw:role:trainer', identity: { role: 'trainer', job: null } },
  { names: 'DNS:a, URI:thaw:role:operator, URI:thaw:job:01A', identity: { role: 'operator', job: '01A' } },
  { names: '', identity: null },
  { names: 'URI:thaw:role:king', identity: null },
  { names: 'URI:thaw:role:trainer, URI:thaw:role:operator', identity: null },
  { names: 'URI:thaw:role:trainer, URI:thaw:job:01A, URI:thaw:job:01B', identity: null },
  { names: 'DNS:thaw:role:trainer', identity: null },
  { names: 'URI:thaw:role:trainer, DNS:URI:thaw:job:01A', identity: { role: 'trainer', job: null } },
  { names: 'URI:http://x/, URI:thaw:role:trainer', identity: { role: 'trainer', job: null } },
  // Node puts a name that holds what separates names into quotes, so that it does not count as two.
  { names: 'URI:"http://x/\\u002c URI:thaw:role:operator"', identity: null },
];
for (const { names, identity } of cases) {
  it(`the subject alternative names "${names}" parse to the identity ${JSON.stringify(identity)}`, () => {
    assert.deepEqual(identityOf({ subjectaltname: names }), identity);
  });
}

it('a role and job ID are encoded as X.509 subject alternative names and parsed back unchanged', () => {
  for (const job of [null, '01A']) {
    const identity = { role: 'broker', job } as const;
    const names = identityUris(identity).map((uri) => `URI:${uri}`);
    assert.deepEqual(identityOf({ subjectaltname: names.join(', ') }), identity);
  }
});

it('the TLS peer check rejects a certificate of the wrong role, and names that role in the error', () => {
  const refusal = (subjectaltname: string) => expectRole('coordinator')('there', { subjectaltname } as never)?.message;
  assert.equal(refusal('URI:thaw:role:coordinator'), undefined);
  assert.match(refusal('URI:thaw:role:trainer') ?? '', /^there .*trainer.*; expected .*coordinator.*thaw certs/);
  assert.match(refusal('') ?? '', /^there .*no role; expected .*coordinator/);
});
