import assert from 'node:assert/strict';
import { readdir, readFile } from 'node:fs/promises';
import path from 'node:path';
import { describe, it } from 'node:test';
import { temporaryFolder } from '../../test/support/fixtures/temporary-folder.ts';
import { writeTinyJob } from '../../test/support/fixtures/tiny-job.ts';
import { serveHttp } from '../../test/support/loopback-server.ts';
import { capturedWorld } from '../testing/captured-world.ts';
import { engineClass, scriptedModels } from '../testing/scripted-processes.ts';
import { lrFindCommand } from './lr-find.ts';

function lrFind(...args: string[]): Promise<unknown> {
  const command = lrFindCommand(capturedWorld({ cwd: '/', cacheDirectory: '/' }));
  command.exitOverride().configureOutput({ writeErr: () => undefined });
  return command.parseAsync(['job.yaml', ...args], { from: 'user' });
}

describe('thaw lr-find validates its arguments', () => {
  const cases: readonly [readonly string[], RegExp][] = [
    [['--from', '1', '--to', '0.1'], /'--to <rate>': found 0\.1; expected more than --from, 1/],
    [['--to', '1e-7'], /'--to <rate>': found 1e-7; expected more than --from, 1e-7/],
    [['--from', 'small'], /found "small"; .*positive/],
    [['--from', '0'], /found "0"; .*positive/],
    [['--to', 'Infinity'], /found "Infinity"; .*positive/],
    [['--steps', '19'], /found "19"; expected an integer from 20 to 10000/],
    [['--steps', '10001'], /found "10001"; expected an integer from 20 to 10000/],
    [['--steps', '10000'], /job\.yaml: no such file/],
    [['--steps', '1e2'], /found "1e2"; expected an integer from 20 to 10000/],
  ];
  for (const [args, message] of cases) it(args.join(' '), () => assert.rejects(lrFind(...args), message));

  it('a missing job file is named in the error', () => assert.rejects(lrFind(), /job\.yaml: no such file/));
});

it('thaw lr-find rejects remote data', async (context) => {
  const folder = await temporaryFolder(context);
  const images = path.join(folder, 'images');
  const host = await serveHttp(context, async ({ url = '' }, response) => {
    const files = (await readdir(images, { recursive: true })).filter((name) => name.endsWith('.png'));
    const list = `path,label\n${files.map((name) => `${name},${path.dirname(name)}\n`).join('')}`;
    response.end(url === '/list.csv' ? list : await readFile(path.join(images, url)));
  });
  const source = `http://${host}/list.csv`;
  await writeTinyJob(folder, { changes: { spec: { data: { source } } } });
  const command = lrFindCommand(capturedWorld({ cwd: folder, cacheDirectory: path.join(folder, 'cache') }));
  const refused = { code: 'NotSupported', message: /spec\.data\.source: found http.*; .*local files/ };
  await assert.rejects(command.parseAsync(['job.yaml'], { from: 'user' }), refused);
});

it('thaw lr-find suggests the learning rate at which the loss falls most steeply', async (context) => {
  const cwd = await temporaryFolder(context);
  await writeTinyJob(cwd, { images: { perClass: 10 }, changes: { spec: { trainers: { engine: 'cpu' } } } });
  const range = { from: 0.001, to: 2, steps: 20 };
  const losses = [9, 9, 9, 9, 9, 9, 8, 5, 2, 1, 1, 1, 1, 1, 1, 1, 1, 1];
  const points = losses.map((loss, step) => ({ learningRate: (step + 1) / 100, loss, smoothedLoss: loss }));
  scriptedModels(context, {
    testRange({ subject }, tell) {
      assert.deepEqual(subject.range, range);
      for (const id of ['a', 'b', 'a']) tell({ kind: 'badSample', id, reason: 'torn' });
      return { result: { points, ended: 'notFinite', engineClass } };
    },
  });
  const world = capturedWorld({ cwd, cacheDirectory: path.join(cwd, 'cache') });
  await lrFindCommand(world).parseAsync('job.yaml --from 1e-3 --to 2 --steps 20 --json'.split(' '), { from: 'user' });
  assert.deepEqual(JSON.parse(world.stdoutText()), {
    name: 'tiny',
    stage: 'head',
    optimizer: 'adam',
    engine: 'cpu',
    batch: 4 * 8,
    learningRate: 0.02,
    range,
    points,
    ended: 'notFinite',
    suggestion: 0.08,
  });
  assert.match(world.stderrText(), /^warning: 2 samples .* are skipped$/m);
});

it('thaw lr-find warns that "1 sample is skipped" if one sample cannot be decoded', async (context) => {
  const cwd = await temporaryFolder(context);
  await writeTinyJob(cwd, { images: { perClass: 10 }, changes: { spec: { trainers: { engine: 'cpu' } } } });
  scriptedModels(context, {
    testRange(_request, tell) {
      tell({ kind: 'badSample', id: 'a', reason: 'torn' });
      return { result: { points: [{ learningRate: 0.1, loss: 1, smoothedLoss: 1 }], ended: 'diverged', engineClass } };
    },
  });
  const world = capturedWorld({ cwd, cacheDirectory: path.join(cwd, 'cache') });
  await lrFindCommand(world).parseAsync(['job.yaml'], { from: 'user' });
  assert.match(world.stderrText(), /^warning: 1 sample .* is skipped$/m);
});

it('thaw lr-find shows step progress in a terminal, and then prints its results as text', async (context) => {
  const cwd = await temporaryFolder(context);
  await writeTinyJob(cwd, {
    images: { perClass: 10, classes: ['a', 'b'], size: 8 },
    changes: { spec: { trainers: { engine: 'cpu' } } },
  });
  scriptedModels(context, {
    testRange(_request, tell) {
      tell({ kind: 'progress', phase: 'step', done: 0, total: 20 });
      return { result: { points: [{ learningRate: 0.1, loss: 1, smoothedLoss: 1 }], ended: 'diverged', engineClass } };
    },
  });
  const world = capturedWorld({ cwd, cacheDirectory: path.join(cwd, 'cache') });
  Object.assign(world.stderr, { isTTY: true });
  await lrFindCommand(world).parseAsync(['job.yaml', '--steps', '20'], { from: 'user' });
  assert.match(world.stdoutText(), /^tiny {2}stage "head", adam on cpu, 1 of 20 steps of 32 samples\n/);
  assert.ok(world.stderrText().endsWith('\rstep 0 of 20\u001b[K\r\u001b[K'), world.stderrText());
});
