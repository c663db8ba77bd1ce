// Installs the npm package without a checkout. It trains from an empty folder, and writes only to the output and cache
// folders.

import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { mkdir, readdir, readFile, readlink, symlink, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { after, describe, it } from 'node:test';
import { setTimeout as delay } from 'node:timers/promises';
import { promisify } from 'node:util';
import { repositoryRoot } from '../../packages/setup/locations.mjs';
import { temporaryFolder } from '../support/fixtures/temporary-folder.ts';
import { writeTinyJob } from '../support/fixtures/tiny-job.ts';
import { skipWithoutEngine } from '../support/needed-parts.ts';
import { ownCache } from '../support/own-cache.ts';
import { slowSteps } from '../support/pacing.ts';

const run = promisify(execFile);

/** Stops a run by leaving the loop, resumes it, catches an output conflict, and runs predictions. */
const program = `
import { readdir, rm } from 'node:fs/promises';
import { load, resume, run } from 'thaw';
for await (const event of run('job.yaml', { out: 'again', fresh: true })) if (event.kind === 'epochTrained') break;
console.log('stopped');
await rm('pacing');
for await (const event of resume('again')) if (event.kind === 'runEnded') console.log(event.outcome);
try {
  for await (const _ of run('job.yaml', { out: 'again' }));
} catch (error) {
  console.log(error.code);
}
const model = await load('again');
const folder = 'images/' + (await readdir('images'))[0];
const [image] = await readdir(folder);
const { label, probabilities } = await model.predict(folder + '/' + image);
const total = Object.values(probabilities).reduce((sum, one) => sum + one, 0);
console.log(label, total.toFixed(0));
const [one, two] = await model.predictAll([folder + '/' + image, folder + '/' + image]);
console.log(JSON.stringify(one) === JSON.stringify(two) ? 'same' : 'other');
await model.close();
await load('again'); // never closed: its process must exit with this program
process.exit();
`;

/** Returns the command lines of servers that still run in the folder after a grace period. */
async function servingIn(folder: string): Promise<string[]> {
  const running = async (): Promise<string[]> => {
    const pids = (await readdir('/proc')).filter((name) => /^\d+$/.test(name));
    const found = pids.map(async (pid) => {
      const [cwd, command] = await Promise.all([
        readlink(`/proc/${pid}/cwd`),
        readFile(`/proc/${pid}/cmdline`, 'utf8'),
      ]);
      return cwd === folder && command.includes('serve') ? [command] : [];
    });
    return (await Promise.all(found.map((one) => one.catch(() => [])))).flat();
  };
  let left = await running();
  for (let i = 0; i < 100 && left.length > 0; i++) {
    await delay(100);
    left = await running();
  }
  return left;
}

const folder = await temporaryFolder({ after });

describe('the npm package', { skip: await skipWithoutEngine() }, () => {
  it('installs a `thaw` command that can train a model outside the repository', async () => {
    const { stdout } = await run('npm', ['pack', '--silent', '--pack-destination', folder], { cwd: repositoryRoot });
    const archive = path.join(folder, stdout.trim().split('\n').at(-1) ?? '');
    const prefix = path.join(folder, 'installed');
    // With a custom prefix, npm ignores the machine's settings, such as corporate CA certificates.
    const { stdout: certificates } = await run('npm', ['config', 'get', 'cafile']);
    const settings = certificates.trim() === 'null' ? {} : { npm_config_cafile: certificates.trim() };
    await run('npm', ['install', '--global', '--prefix', prefix, '--ignore-scripts', archive], {
      env: { ...process.env, ...settings },
    });
    const installed = path.join(prefix, 'lib', 'node_modules', 'thaw');
    const files = await readdir(installed, { recursive: true });
    const work = path.join(folder, 'work');
    await mkdir(work);
    await writeTinyJob(work);
    const env = { ...process.env, PATH: `${prefix}/bin:${process.env.PATH}`, THAW_COMMAND: '' };
    const cache = await ownCache(path.join(folder, 'cache'));
    const trained = await run('thaw', ['run', 'job.yaml'], { cwd: work, env: { ...env, THAW_CACHE: cache } });
    assert.match(trained.stdout, /\nnext: thaw predict out FILE/);
    const { thawVersion } = JSON.parse(await readFile(path.join(work, 'out', 'report.json'), 'utf8'));
    assert.match(thawVersion, /^\d+\.\d+\.\d+(-dev)?\+[0-9a-f]{10}$/);
    for (const command of ['thaw', path.join(repositoryRoot, 'thaw')]) {
      assert.equal((await run(command, ['--version'], { env })).stdout, `${thawVersion}\n`);
    }
    await writeFile(path.join(folder, 'node'), '#!/bin/sh\necho "nohup $THAW_NOHUP"\n', { mode: 0o755 });
    const withNohup = await run('/bin/sh', ['-c', "trap '' HUP; exec thaw"], {
      env: { PATH: `${folder}:${env.PATH}` },
    });
    assert.equal(withNohup.stdout, 'nohup 1\n');
    assert.deepEqual((await readdir(installed, { recursive: true })).sort(), files.sort());
    await mkdir(path.join(work, 'node_modules'));
    await symlink(installed, path.join(work, 'node_modules', 'thaw'));
    await writeFile(path.join(work, 'program.mjs'), program);
    const slow = await slowSteps(work, { from: 4 });
    const { stdout: output } = await run(process.execPath, ['program.mjs'], {
      cwd: work,
      env: { ...env, ...slow.env, THAW_CACHE: cache },
    });
    assert.match(output, /^stopped\nsucceeded\nOutputConflict\n(\w+) 1\nsame\n$/);
    assert.deepEqual(await servingIn(work), []);
  });
});
