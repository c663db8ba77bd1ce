import assert from 'node:assert/strict';
import path from 'node:path';
import { test } from 'node:test';
import { rootCertificates } from 'node:tls';
import { folderWith } from '../../../test/support/fixtures/temporary-folder.ts';
import { trustedCertificates } from './external-fetch.ts';
import { networkEnvironment } from './network-environment.ts';

const files = { plain: '-----BEGIN CERTIFICATE-----', trusted: '-----BEGIN TRUSTED CERTIFICATE-----', other: 'a note' };
const trustedBy = (env: NodeJS.ProcessEnv) => trustedCertificates(networkEnvironment(env));

test("certificates from CA bundle variables are added to Node's root certificates, without duplicates", async (context) => {
  const folder = await folderWith(context, files);
  const [plain, trusted] = [path.join(folder, 'plain'), path.join(folder, 'trusted')];
  assert.deepEqual(await trustedBy({ SSL_CERT_FILE: plain, CURL_CA_BUNDLE: plain, NODE_EXTRA_CA_CERTS: trusted }), {
    authorities: [...rootCertificates, files.plain, files.trusted],
    unread: [],
  });
  const left = await trustedBy({ NODE_EXTRA_CA_CERTS: plain });
  assert.deepEqual(left, { authorities: null, unread: [] }, 'Node reads its own variable by itself');
});

test('a missing CA bundle or one without a certificate is skipped, and reported with its variable', async (context) => {
  const folder = await folderWith(context, files);
  const [other, missing] = [path.join(folder, 'other'), path.join(folder, 'missing')];
  assert.deepEqual(await trustedBy({ SSL_CERT_FILE: other, CURL_CA_BUNDLE: missing }), {
    authorities: null,
    unread: [
      `SSL_CERT_FILE names ${other}, which contains no certificate`,
      `CURL_CA_BUNDLE names ${missing}, which cannot be read (ENOENT)`,
    ],
  });
});
