import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import path from 'node:path';
import { it, type TestContext } from 'node:test';
import { writeMark } from '@thaw/coordinator/output/output-folder.ts';
import { temporaryFolder, writeFiles } from '../../../test/support/fixtures/temporary-folder.ts';
import { findRun } from '../steering/running-job.ts';
import { capturedWorld } from '../testing/captured-world.ts';
import { scriptedModels } from '../testing/scripted-processes.ts';
import { bundleContents, logBytesMax, logFilesMax } from './bundle-contents.ts';

async function bundleOf(context: TestContext, logs: Readonly<Record<string, string>>) {
  scriptedModels(context);
  const cwd = await temporaryFolder(context);
  await writeMark(path.join(cwd, 'out'), {
    uid: '01A',
    name: 'digits',
    jobDigest: 'sha256:0',
    pid: null,
    state: 'Failed',
  });
  await writeFiles(path.join(cwd, 'out/logs'), logs);
  const world = { ...capturedWorld({ cwd, cacheDirectory: cwd }), env: { THAW_CACHE: cwd, PATH: cwd } };
  const { files, missing } = await bundleContents(world, await findRun(world, 'out'));
  return { files, why: new Map(missing.map(({ file, why }) => [file, why])) };
}

/** The line of a log that names a server with this text as its metrics. */
async function serving(context: TestContext, text: string): Promise<string> {
  const server = createServer((_, response) => response.end(text)).listen(0, '127.0.0.1');
  context.after(() => server.close());
  await once(server, 'listening');
  return `{"metricsAddress":"127.0.0.1:${(server.address() as AddressInfo).port}"}\n`;
}

it("takes metrics from the newest address of each log, if they are Thaw's", async (context) => {
  const [own, other] = [await serving(context, '# HELP thaw_steps\n'), await serving(context, 'a private page')];
  const { files, why } = await bundleOf(context, {
    'a.jsonl': other + own,
    'b.jsonl': other,
    'c.jsonl': '{}\n',
    'd/e': '',
  });
  assert.deepEqual(
    [...files].filter(([name]) => name.startsWith('metrics/')),
    [['metrics/a.txt', '# HELP thaw_steps\n']],
  );
  assert.match(why.get('metrics/b.txt') ?? '', /serves something else$/);
  assert.equal(why.get('metrics/c.txt'), 'its log names no address');
  assert.match(why.get('logs/d') ?? '', /is not a file$/);
});

it('takes of a long log the end, from a whole line on, and of many logs the first', async (context) => {
  const many = Object.fromEntries(Array.from({ length: logFilesMax }, (_, i) => [`b${100 + i}`, '']));
  const { files, why } = await bundleOf(context, { a: `first\n${'x'.repeat(logBytesMax)}\nlast\n`, ...many });
  assert.deepEqual([files.get('logs/a'), files.has('logs/b198'), files.has('logs/b199')], ['last\n', true, false]);
  assert.equal(why.get('logs'), '1 more than 100 files');
});
