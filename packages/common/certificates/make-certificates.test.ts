import assert from 'node:assert/strict';
import { createPrivateKey, X509Certificate } from 'node:crypto';
import { it } from 'node:test';
import { authoritySeedBytes, makeAuthority, makeCertificate } from './make-certificates.ts';

const validity = { from: new Date('2026-01-05T12:00:00Z'), days: 3 };
const authorityOf = (fill: number) => makeAuthority(validity, Buffer.alloc(authoritySeedBytes, fill));

it('a new certificate is valid for client and server auth, with its start backdated by one hour', async () => {
  const { cert, key } = await makeCertificate(await authorityOf(0), { role: 'trainer', job: '01A' }, validity);
  const made = new X509Certificate(cert);
  assert.deepEqual(
    [made.validFrom, made.validTo].map((time) => new Date(time).toISOString()),
    ['2026-01-05T11:00:00.000Z', '2026-01-08T12:00:00.000Z'],
  );
  assert.deepEqual([made.ca, made.subjectAltName], [false, 'URI:thaw:role:trainer, URI:thaw:job:01A']);
  // These are the numbers of serverAuth and clientAuth in RFC 5280.
  assert.deepEqual(made.keyUsage, ['1.3.6.1.5.5.7.3.1', '1.3.6.1.5.5.7.3.2']);
  assert.match(made.serialNumber, /^[4-7][0-9A-F]{31}$/);
  assert.ok(made.checkPrivateKey(createPrivateKey(key)));
});

it('a CA recreated from the same random seed still verifies certificates issued by the original CA', async () => {
  const { cert } = await makeCertificate(await authorityOf(255), { role: 'broker', job: null }, validity);
  const made = new X509Certificate(cert);
  for (const [fill, isAccepted] of [
    [255, true],
    [254, false],
  ] as const) {
    const authority = new X509Certificate((await authorityOf(fill)).cert);
    assert.deepEqual([made.checkIssued(authority), made.verify(authority.publicKey)], [isAccepted, isAccepted]);
  }
});

it('a newly generated certificate authority is self-signed and has a random key by default', async () => {
  const [one, other] = [await makeAuthority(validity), await makeAuthority(validity)];
  const made = new X509Certificate(one.cert);
  assert.ok(made.ca && made.verify(made.publicKey) && made.checkPrivateKey(createPrivateKey(one.key)));
  assert.notEqual(one.key, other.key);
});
