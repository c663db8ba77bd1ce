import assert from 'node:assert/strict';
import { X509Certificate } from 'node:crypto';
import { mkdir, readdir, readFile, rm, stat } from 'node:fs/promises';
import path from 'node:path';
import { it } from 'node:test';
import { certificateFiles, readCertificates } from '@thaw/common/certificates/read-certificates.ts';
import { identityOf, roles } from '@thaw/common/certificates/role.ts';
import { temporaryFolder } from '../../test/support/fixtures/temporary-folder.ts';
import { capturedWorld } from '../testing/captured-world.ts';
import { certsCommand } from './certs.ts';

async function certs(cwd: string, ...args: string[]) {
  const world = capturedWorld({ cwd, cacheDirectory: cwd });
  await certsCommand(world).parseAsync(['--json', ...args], { from: 'user' });
  return JSON.parse(world.stdoutText()) as { made: string[]; kept: string[] };
}

const all = ['ca', ...roles];
const contents = async (folder: string): Promise<Record<string, string>> =>
  Object.fromEntries(
    await Promise.all(
      (await readdir(folder)).map(async (name) => [name, await readFile(path.join(folder, name), 'utf8')] as const),
    ),
  );

it('thaw certs creates a CA and a certificate for each role, with owner-only key permissions', async (context) => {
  const cwd = await temporaryFolder(context);
  const folder = path.join(cwd, 'certs');
  assert.deepEqual(await certs(cwd, 'certs', '--job', '01A', '--days', '30'), { folder, made: all, kept: [] });
  const authority = new X509Certificate(await readFile(certificateFiles(folder, 'ca').cert));
  assert.ok(authority.ca);
  for (const role of roles) {
    const pair = await readCertificates(folder, role);
    const certificate = new X509Certificate(pair?.cert ?? '');
    assert.ok(certificate.verify(authority.publicKey) && certificate.checkIssued(authority) && !certificate.ca);
    assert.deepEqual(identityOf({ subjectaltname: certificate.subjectAltName ?? '' }), { role, job: '01A' });
    const days = (Date.parse(certificate.validTo) - Date.now()) / 86_400_000;
    assert.ok(days > 29.9 && days < 30.1, `${days} days`);
    assert.equal((await stat(certificateFiles(folder, role).key)).mode & 0o777, 0o600);
  }
});

it('thaw certs replaces existing certificates only with --renew, and never replaces the CA', async (context) => {
  const cwd = await temporaryFolder(context);
  await certs(cwd, '.');
  const first = await contents(cwd);
  await rm(certificateFiles(cwd, 'trainer').cert);
  const others = roles.filter((role) => role !== 'trainer');
  assert.deepEqual(await certs(cwd, '.'), { folder: cwd, made: ['trainer'], kept: ['ca', ...others] });
  const second = await contents(cwd);
  const changed = (after: Record<string, string>, before: Record<string, string>): string[] =>
    Object.keys(after).filter((name) => after[name] !== before[name]);
  assert.deepEqual(changed(second, first).sort(), ['trainer-key.pem', 'trainer.pem']);
  assert.deepEqual(await certs(cwd, '.', '--renew'), { folder: cwd, made: [...roles], kept: ['ca'] });
  assert.equal(changed(await contents(cwd), second).length, 2 * roles.length);
  const { ca = '', cert = '' } = (await readCertificates(cwd, 'trainer')) ?? {};
  assert.ok(new X509Certificate(cert).verify(new X509Certificate(ca).publicKey), 'the same authority has signed it');
});

it("thaw certs fails if the CA certificate exists but the CA's private key is missing", async (context) => {
  const cwd = await temporaryFolder(context);
  await certs(cwd, '.');
  await rm(certificateFiles(cwd, 'ca').key);
  await assert.rejects(certs(cwd, '.'), { code: 'SetupMissing', message: /found .*ca\.pem, but no .*ca-key\.pem/ });
  await rm(certificateFiles(cwd, 'ca').cert);
  assert.deepEqual((await certs(cwd, '.')).made, all, 'a new authority keeps nothing that the old one has signed');
});

it('the error for a missing TLS key names the file and suggests thaw certs', async (context) => {
  const cwd = await temporaryFolder(context);
  await certs(cwd, '.');
  await rm(certificateFiles(cwd, 'operator').key);
  const message = /operator-key\.pem: .*no such file; .*`thaw certs`/;
  await assert.rejects(readCertificates(cwd, 'operator'), { code: 'SetupMissing', message });
});

it('thaw certs prints which certificate files were created and which files a trainer needs', async (context) => {
  const cwd = await temporaryFolder(context);
  const said = async (): Promise<string> => {
    const world = capturedWorld({ cwd, cacheDirectory: cwd });
    await certsCommand(world).parseAsync(['my certs'], { from: 'user' });
    return world.stdoutText();
  };
  const first = await said();
  assert.ok(first.startsWith(`created in my certs: ${all.join(', ')}\n\n`), first);
  assert.match(first, /^trainer {5}ca\.pem, trainer\.pem, trainer-key\.pem$/m);
  assert.match(first, /\nca-key\.pem .*\nnext: thaw run JOB --certs 'my certs'\n$/);
  assert.ok((await said()).startsWith(`unchanged: ${all.join(', ')}\n\n`));
});

it('thaw certs reissues a trainer certificate whose private key is missing', async (context) => {
  const cwd = await temporaryFolder(context);
  await certs(cwd, '.');
  const daysOf = async (role: 'ca' | 'trainer'): Promise<number> => {
    const { validTo } = new X509Certificate(await readFile(certificateFiles(cwd, role).cert));
    return Math.round((Date.parse(validTo) - Date.now()) / 86_400_000);
  };
  assert.deepEqual([await daysOf('ca'), await daysOf('trainer')], [3650, 365]);
  await rm(certificateFiles(cwd, 'trainer').key);
  assert.deepEqual((await certs(cwd, '.')).made, ['trainer']);
  await rm(certificateFiles(cwd, 'ca').cert);
  await assert.rejects(certs(cwd, '.'), { code: 'SetupMissing', message: /found \S+ca-key\.pem, but no \S+ca\.pem;/ });
});

it('thaw certs reports why a key cannot be written, and leaves no partial file', async (context) => {
  const cwd = await temporaryFolder(context);
  await mkdir(certificateFiles(cwd, roles[0]).key);
  const message = new RegExp(`${certificateFiles(cwd, roles[0]).key}: the path is a folder`);
  await assert.rejects(certs(cwd, '.'), { code: 'StorageFailed', message });
  assert.doesNotMatch((await readdir(cwd)).join(), /\.part/);
});

it('thaw certs rejects a --job value that is not a UID', async (context) => {
  const cwd = await temporaryFolder(context);
  const command = certsCommand(capturedWorld({ cwd, cacheDirectory: cwd }));
  command.exitOverride().configureOutput({ writeErr: () => undefined });
  await assert.rejects(command.parseAsync(['.', '--job', 'a/b'], { from: 'user' }), /"a\/b"; .*UID/);
});
