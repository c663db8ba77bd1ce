import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { readFile, rm } from 'node:fs/promises';
import path from 'node:path';
import { it } from 'node:test';
import { isRunning } from '@thaw/common/system/running-process.ts';
import { temporaryFolder } from '../../test/support/fixtures/temporary-folder.ts';
import { capturedWorld } from '../testing/captured-world.ts';
import { startDetached } from './detached.ts';

it('starting a run with --detach returns while the run continues in the background', async (context) => {
  const folder = await temporaryFolder(context);
  const log = path.join(folder, 'out', 'photos.log');
  const start = (program: string) => {
    const world = capturedWorld({ cwd: folder, cacheDirectory: folder });
    return startDetached({ ...world, argv: ['-e', program, 'run', '--detach'], env: process.env }, log);
  };
  const going = await start(`
      console.log(process.argv.slice(1).join());
      require('node:fs').writeFileSync('pid', String(process.pid));
      process.send('underWay', () => process.disconnect());
      setTimeout(() => undefined, 60_000);
    `);
  assert.ok(going.isUnderWay);
  const pid = Number(await readFile(path.join(folder, 'pid'), 'utf8'));
  assert.ok(isRunning(pid));
  process.kill(pid);
  assert.deepEqual(await start(`console.error('error: no such file'); process.exit(3)`), {
    isUnderWay: false,
    status: 3,
    output: 'error: no such file\n',
  });
  assert.equal(await readFile(log, 'utf8'), 'run\nerror: no such file\n');
  await rm(log);
  await start('process.exit(1)');
  assert.ok(!existsSync(log), 'a command that fails leaves no log of its own');
});
