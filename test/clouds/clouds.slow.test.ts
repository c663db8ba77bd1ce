// Runs the checks of this folder in a network namespace that has only loopback, because the providers' SDKs query metadata
// addresses by default. There, the providers' host names lead to front.ts.

import assert from 'node:assert/strict';
import { execFile, spawnSync } from 'node:child_process';
import { writeFile } from 'node:fs/promises';
import path from 'node:path';
import { it } from 'node:test';
import { promisify } from 'node:util';
import { repositoryRoot } from '../../packages/setup/locations.mjs';
import { temporaryFolder } from '../support/fixtures/temporary-folder.ts';
import { hosts } from './hosts.ts';

const execute = promisify(execFile);
const isolated = ['--net', '--mount', '--pid', '--fork', '--kill-child', '--mount-proc'];
const programs = ['weed', 'fake-gcs-server', 'azurite-blob', 'openssl', 'ip'];
const missing = programs.filter((name) => spawnSync('which', [name]).status !== 0);
const skip =
  (missing.length > 0 && `${missing.join(', ')} must be on PATH (test/clouds/install)`) ||
  (spawnSync('unshare', [...isolated, 'true']).status !== 0 && 'namespaces need root');
if (skip) console.error(`\nNOT TESTED: gs:// and az://, because ${skip}\n`);

for (const [check, title] of [
  ['contract', 'S3, Cloud Storage and Blob Storage keep one contract'],
  ['job', 'a staged video job has one digest from a disk and from each store, through an outage'],
]) {
  it(title, { skip }, async (context) => {
    const folder = await temporaryFolder(context);
    const names = Object.values(hosts);
    await writeFile(path.join(folder, 'hosts'), `127.0.0.1 localhost ${names.join(' ')}\n`);
    const request = 'req -x509 -newkey rsa:2048 -nodes -days 2 -subj /CN=test -keyout key.pem -out cert.pem -addext';
    const alternatives = `subjectAltName=IP:127.0.0.1,${names.map((name) => `DNS:${name}`)}`;
    await execute('openssl', [...request.split(' '), alternatives], { cwd: folder });
    const isForeign = /^(AWS_|AZURE_|GOOGLE_|GCE_|NODE_TEST)|_PROXY$|CERT|CA_BUNDLE/i;
    const env = {
      ...Object.fromEntries(Object.entries(process.env).filter(([name]) => !isForeign.test(name))),
      NODE_EXTRA_CA_CERTS: path.join(folder, 'cert.pem'),
      THAW_TEST_FOLDER: folder,
    };
    // The shell stays as the namespace's first process, which reaps orphans and ends the servers with it.
    const setup = 'ip link set lo up && mount --bind "$THAW_TEST_FOLDER/hosts" /etc/hosts && "$@"; exit $?';
    const node = [process.execPath, '--import', 'tsx', '--test-reporter=spec', `test/clouds/${check}.check.ts`];
    const { stdout } = await execute('unshare', [...isolated, 'sh', '-c', setup, 'sh', ...node], {
      cwd: repositoryRoot,
      env,
    }).catch((failed) => assert.fail(`${failed.stdout}${failed.stderr}`));
    assert.match(stdout, /pass [1-9]\d*\n.*fail 0\n/);
    context.diagnostic(stdout);
  });
}
