import assert from 'node:assert/strict';
import files from 'node:fs/promises';
import path from 'node:path';
import { PassThrough } from 'node:stream';
import { test } from 'node:test';
import { isUploading } from '@thaw/fetching/upload-markers.ts';
import { temporaryFolder } from '../../test/support/fixtures/temporary-folder.ts';
import { capturedWorld } from '../testing/captured-world.ts';
import { replace, withoutPauses } from '../testing/scripted-processes.ts';
import { workspaceCommand } from './workspace.ts';

const aWorld = () => capturedWorld({ cwd: '/', cacheDirectory: '/' });

test('thaw workspace serve accepts upload requests over stdin and responds on stdout', async (context) => {
  const root = await temporaryFolder(context);
  const requests = [{ do: 'receive', source: 'data' }, { path: 'data/a', bytes: 1, sha256: '' }, { isEnd: true }];
  const stdin = new PassThrough().end(requests.map((one) => `${JSON.stringify(one)}\n`).join(''));
  context.mock.getter(process, 'stdin', () => stdin);
  const world = aWorld();
  await workspaceCommand(world).parseAsync(['serve', root], { from: 'user' });
  assert.deepEqual(world.stdoutText().split('\n').slice(0, 2), ['{"version":1}', '{"index":0,"from":0}']);
  assert.equal(await isUploading(path.join(root, 'cache'), 'data'), true);
});

test('the workspace pod exits by itself two minutes after the CLI stops sending heartbeats', async (context) => {
  const pauses = withoutPauses(context);
  const waited = (): number => pauses.reduce((sum, pause) => sum + pause, 0);
  const wait = () => workspaceCommand(aWorld()).parseAsync(['wait'], { from: 'user' });
  context.mock.method(Date, 'now', waited);
  replace(context, files, 'writeFile', async () => undefined);
  replace(context, files, 'stat', async () => ({ mtimeMs: Math.min(waited(), 30_000) }));
  await wait();
  assert.equal(waited(), 150_000);

  replace(context, files, 'stat', async () => {
    process.emit('SIGTERM', 'SIGTERM');
    return { mtimeMs: 150_000 };
  });
  await wait();
  assert.equal(waited(), 155_000);
});
