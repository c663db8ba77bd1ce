// Decodes a real video that needs more memory than a real cgroup allows.

import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { accessSync, constants } from 'node:fs';
import { mkdtemp, readFile, rmdir, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { test } from 'node:test';
import { setTimeout as delay } from 'node:timers/promises';
import { promisify } from 'node:util';
import { ffmpegProgram } from '@thaw/common/environment/ffmpeg-program.ts';

const hierarchy = [
  {
    root: '/sys/fs/cgroup/memory',
    probe: 'memory.limit_in_bytes',
    limit: 'memory.limit_in_bytes',
    events: 'memory.oom_control',
  },
  { root: '/sys/fs/cgroup', probe: 'cgroup.subtree_control', limit: 'memory.max', events: 'memory.events' },
].find(({ root, probe }) => {
  try {
    accessSync(path.join(root, probe), constants.W_OK);
    return true;
  } catch {
    return false;
  }
});

test('a decoder that outgrows its container makes its video a bad sample before the kernel kills anything', async (context) => {
  if (!hierarchy) return context.skip('creating a memory cgroup needs root');
  const group = await mkdtemp(path.join(hierarchy.root, 'thaw-test-'));
  context.after(async () => {
    while ((await readFile(path.join(group, 'cgroup.procs'), 'utf8')) !== '') await delay(10);
    await rmdir(group);
  });
  const hasLimit = await writeFile(path.join(group, hierarchy.limit), String(1.5 * 2 ** 30)).then(
    () => true,
    () => false,
  );
  if (!hasLimit) return context.skip('this cgroup does not delegate the memory controller');
  // The filter `reverse` holds all frames: 2.5 GB, which is within the decoder's own limit.
  const options = [
    '-nostdin',
    '-f',
    'lavfi',
    '-i',
    'color=s=4096x4096:r=1:d=100,hue=h=t',
    '-vf',
    'reverse',
    '-f',
    'null',
    '-',
  ];
  const script = `
    const { DecodingShell } = await import('./packages/tasks/modalities/ffmpeg/decoding-shell.ts');
    const { decodingLimits } = await import('./packages/tasks/modalities/ffmpeg/decoding-shells.ts');
    const shell = await DecodingShell.start(${JSON.stringify(await ffmpegProgram())}, decodingLimits);
    await shell.run(${JSON.stringify(options)}).catch((thrown) => console.log(thrown.message));`;
  const node = [process.execPath, '--import', 'tsx', '--input-type=module', '-e', script];
  const { stdout } = await promisify(execFile)('sh', ['-c', 'echo $$ >"$0/cgroup.procs" && exec "$@"', group, ...node]);
  assert.match(stdout, /killed twice/);
  assert.match(await readFile(path.join(group, hierarchy.events), 'utf8'), /^oom_kill 0$/m);
});
