import assert from 'node:assert/strict';
import { rename, symlink } from 'node:fs/promises';
import path from 'node:path';
import { it, type TestContext } from 'node:test';
import { writeJobMarker } from '@thaw/results/output-folder/claim-folder.ts';
import { resultFiles } from '@thaw/results/result-files.ts';
import { temporaryFolder, writeFiles } from '../../test/support/fixtures/temporary-folder.ts';
import { findRun } from '../job-control/running-job.ts';
import { capturedWorld } from '../testing/captured-world.ts';
import { scriptedModels } from '../testing/scripted-processes.ts';
import { bundleContents, logBytesMax, logFilesMax } from './bundle-contents.ts';
import { serveMetrics } from './testing/metrics-server.ts';

/** `change`: does more to the output folder of a run that has failed. */
async function bundleOf(
  context: TestContext,
  logs: Readonly<Record<string, string>>,
  change?: (out: string) => Promise<void>,
) {
  scriptedModels(context);
  const cwd = await temporaryFolder(context);
  await writeJobMarker(path.join(cwd, 'out'), {
    uid: '01A',
    name: 'digits',
    jobDigest: 'sha256:0',
    pid: null,
    state: 'Failed',
  });
  await writeFiles(path.join(cwd, 'out/logs'), logs);
  await change?.(path.join(cwd, 'out'));
  const env = { THAW_CACHE: cwd, PATH: cwd, HF_TOKEN: 'of-the-hub' };
  const world = { ...capturedWorld({ cwd, cacheDirectory: cwd }), env };
  const { files, missing } = await bundleContents(world, await findRun(world, 'out'));
  return { files, why: new Map(missing.map(({ file, why }) => [file, why])) };
}

/** The line of a log that names a server with this text as its metrics. Without one it hangs up. */
async function serving(context: TestContext, text?: string): Promise<string> {
  return `{"metricsAddress":"${await serveMetrics(context, text)}"}\n`;
}

it("a debug bundle fetches a process's Prometheus metrics from the last address in the process's log", async (context) => {
  const [own, other] = [await serving(context, '# HELP thaw_steps\n'), await serving(context, 'a private page')];
  const { files, why } = await bundleOf(context, {
    'a.jsonl': other + own,
    'b.jsonl': other,
    'c.jsonl': '{}\n',
    'd/e': '',
    'f.jsonl': await serving(context),
  });
  assert.deepEqual(
    [...files].filter(([name]) => name.startsWith('metrics/')),
    [['metrics/a.txt', '# HELP thaw_steps\n']],
  );
  assert.match(why.get('metrics/b.txt') ?? '', /not .*Thaw metrics$/);
  assert.match(why.get('metrics/c.txt') ?? '', /no metrics address/);
  assert.match(why.get('metrics/f.txt') ?? '', / 127\.0\.0\.1:\d+: fetch failed$/);
  assert.match(why.get('logs/d') ?? '', /is not a file$/);
});

it('a debug bundle limits the number of log files and keeps only the end of a long log', async (context) => {
  const many = Object.fromEntries(Array.from({ length: logFilesMax }, (_, i) => [`b${100 + i}`, '']));
  const { files, why } = await bundleOf(context, { a: `first\n${'x'.repeat(logBytesMax)}\nlast\n`, ...many });
  assert.deepEqual([files.get('logs/a'), files.has('logs/b198'), files.has('logs/b199')], ['last\n', true, false]);
  assert.match(why.get('logs') ?? '', / 1 .* 100 files$/);
});

it("a debug bundle made during a run's startup includes the status and events, with secrets redacted", async (context) => {
  const line = (kind: string): string => `{"kind":"${kind}"}\n`;
  const kept = ['jobStarted', 'trainerJoined', 'generationStarted', 'trainersScaled', 'trainingResumed'].map(line);
  const mark = { uid: '01A', name: 'digits', jobDigest: 'sha256:0', pid: process.pid, state: 'Running' };
  const { files, why } = await bundleOf(context, {}, async (out) => {
    const { events, token, report } = resultFiles(out);
    await writeJobMarker(out, mark);
    await writeFiles('/', {
      [events]: kept.join(line('epochTrained')),
      [token]: 'of-the-job\n',
      [report]: 'sent of-the-job and of-the-hub.',
    });
  });
  const status = JSON.parse(files.get('status.json') ?? '');
  assert.deepEqual([status.running, status.state, status.mark.uid], [true, 'StartingOrEnding', '01A']);
  assert.equal(files.get('generations.jsonl'), kept.join(''));
  assert.equal(files.get('report.json'), 'sent [removed] and [removed].');
  assert.match(why.get('logs') ?? '', /no such file or directory/);
});

it('a debug bundle skips logs in a symlinked folder', async (context) => {
  const { files, why } = await bundleOf(context, { 'a.log': 'private' }, async (out) => {
    await rename(path.join(out, 'logs'), path.join(out, '../elsewhere'));
    await symlink('../elsewhere', path.join(out, 'logs'));
  });
  assert.equal(files.has('logs/a.log'), false);
  assert.match(why.get('logs/a.log') ?? '', /\/out\/logs\/a\.log .*symlink/);
});
