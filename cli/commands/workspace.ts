// The internal command `thaw workspace`, which runs in the transfer pod for `thaw upload` and `thaw results`. It is
// hidden from --help.

import { stat, utimes, writeFile } from 'node:fs/promises';
import os from 'node:os';
import path from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { workspaceCache, workspaceFolder } from '@thaw/cluster/names.ts';
import type { World } from '@thaw/terminal/command/world.ts';
import { Command } from 'commander';
import { openChannel } from '../cluster/workspace/channel.ts';
import { serveWorkspace } from '../cluster/workspace/serve-workspace.ts';

/** An open session regularly updates this file's modification time. */
const heartbeatFile = path.join(os.tmpdir(), 'thaw-workspace');
const heartbeatMilliseconds = 5000;
/** How long the pod stays alive without a session, in case the command that created it has died. */
const idleMilliseconds = 120_000;

export function workspaceCommand(world: World): Command {
  const command = new Command('workspace').description(
    "internal: give thaw upload and thaw results access to the workspace (the cluster's data volume) from a pod",
  );
  command.command('wait').description('exit after two minutes without a session').action(waitUntilIdle);
  command
    .command('serve')
    .description('serve requests over stdin and stdout')
    .argument('[root]', 'mount path of the data volume', workspaceFolder)
    .action(async (root: string) => {
      const heartbeat = setInterval(
        () => void utimes(heartbeatFile, new Date(), new Date()).catch(() => undefined),
        heartbeatMilliseconds,
      );
      try {
        const workspace = { root: path.resolve(root), cacheDirectory: path.resolve(root, workspaceCache) };
        await serveWorkspace(openChannel(process.stdin, world.stdout), workspace);
      } finally {
        clearInterval(heartbeat);
        process.stdin.destroy();
      }
    });
  return command;
}

async function waitUntilIdle(): Promise<void> {
  // PID 1 of a container receives only the signals that it handles.
  const ended = new Promise((resolve) => process.once('SIGTERM', resolve));
  await writeFile(heartbeatFile, '');
  while (Date.now() - (await stat(heartbeatFile)).mtimeMs < idleMilliseconds) {
    if ((await Promise.race([ended, delay(heartbeatMilliseconds, 'later')])) !== 'later') return;
  }
}
