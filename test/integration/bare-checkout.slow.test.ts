// `./thaw doctor` must report missing components even if nothing is installed or setup fails.

import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { chmod, cp, mkdir, mkdtemp, symlink, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { after, describe, it } from 'node:test';
import { repositoryRoot } from '../../packages/setup/locations.mjs';
import { temporaryFolder } from '../support/fixtures/temporary-folder.ts';
import { skipWithoutTensorflow } from '../support/tensorflow.ts';

const skip = await skipWithoutTensorflow();
const folder = await temporaryFolder({ after });

describe('./thaw doctor', () => {
  /** The script in a checkout where nothing is installed, with only these programs. */
  async function bareCheckout(
    programs: Readonly<Record<string, string | null>>,
  ): Promise<{ file: string; env: NodeJS.ProcessEnv }> {
    const root = await mkdtemp(path.join(folder, 'checkout-'));
    for (const name of ['thaw', 'scripts/start.mjs', 'packages/setup', 'package.json', 'package-lock.json']) {
      await cp(path.join(repositoryRoot, name), path.join(root, name), { recursive: true });
    }
    const bin = path.join(root, 'bin');
    await mkdir(bin);
    await symlink('/usr/bin/dirname', path.join(bin, 'dirname'));
    for (const [name, text] of Object.entries(programs)) {
      if (text === null) await symlink(process.execPath, path.join(bin, name));
      else await writeFile(path.join(bin, name), text);
      if (text !== null) await chmod(path.join(bin, name), 0o755);
    }
    return { file: path.join(root, 'thaw'), env: { PATH: bin, THAW_CACHE: path.join(root, 'cache') } };
  }

  it('lists the missing dependencies in a fresh checkout, and installs nothing', async () => {
    const { file, env } = await bareCheckout({ node: null, npm: '#!/bin/sh\necho "11.1"\n' });
    const { code, stdout, stderr } = await runScript(file, env);
    assert.deepEqual([code, stdout], [1, '']);
    assert.match(stderr, /^thaw doctor: nothing is installed yet\. `\.\/thaw --version` installs them\./);
    assert.match(stderr, /\n {2}MISSING {2}python3 with pip +not found\. Debian: apt-get install python3-pip/);
    assert.match(stderr, /\n {2}ok {7}npm +11\.1\n/);
  });

  it('says which Node.js version to install if Node.js is missing or too old', async () => {
    const without = await bareCheckout({});
    assert.match(
      (await runScript(without.file, without.env)).stderr,
      /^thaw: Node\.js was not found\. Install version 20\.19/,
    );
    const old = await bareCheckout({ node: '#!/bin/sh\necho v16.20.2\n' });
    const { code, stderr } = await runScript(old.file, old.env);
    assert.deepEqual([code, stderr.startsWith('thaw: found Node.js v16.20.2. Install version 20.19')], [1, true]);
  });

  it('runs even if setup fails, as long as the npm packages are installed', { skip }, async () => {
    const { file, env } = await bareCheckout({ node: null });
    const root = path.dirname(file);
    await writeFile(path.join(root, 'package-lock.json'), '{}'); // other packages, and no npm to install them
    for (const name of ['node_modules', 'proto', 'packages/common', 'services', 'cli']) {
      await symlink(path.join(repositoryRoot, name), path.join(root, name));
    }
    assert.match((await runScript(file, env, 'schema')).stderr, /\nthaw set-?up: npm was not found/);
    const { code, stdout, stderr } = await runScript(file, env);
    assert.deepEqual([code, stderr], [1, '']);
    assert.match(stdout, /\nnote +TensorFlow engine +not downloaded yet/);
  });
});

function runScript(
  file: string,
  env: NodeJS.ProcessEnv,
  command = 'doctor',
): Promise<{ code: number | null; stdout: string; stderr: string }> {
  return new Promise((resolve, reject) => {
    const child = spawn('/bin/sh', [file, command], { env, stdio: ['ignore', 'pipe', 'pipe'] });
    let [stdout, stderr] = ['', ''];
    child.stdout.on('data', (text) => {
      stdout += text;
    });
    child.stderr.on('data', (text) => {
      stderr += text;
    });
    child.on('error', reject);
    child.on('close', (code) => resolve({ code, stdout, stderr }));
  });
}
