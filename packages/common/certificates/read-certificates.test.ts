import assert from 'node:assert/strict';
import { it } from 'node:test';
import { folderWith, writeFiles } from '../../../test/support/fixtures/temporary-folder.ts';
import { readCertificates } from './read-certificates.ts';

it("reading a role's TLS files returns their contents, or the reason that a file is unreadable", async (context) => {
  const folder = await folderWith(context, { 'ca.pem': 'a', 'trainer.pem': 'b', 'trainer-key.pem': 'c' });
  assert.deepEqual(await readCertificates(folder, 'trainer'), { ca: 'a', cert: 'b', key: 'c' });
  await writeFiles(folder, { 'broker.pem': 'd', 'broker-key.pem/mounted': '' });
  await assert.rejects(readCertificates(folder, 'broker'), {
    code: 'SetupMissing',
    message: /broker-key\.pem: EISDIR/,
  });
});
