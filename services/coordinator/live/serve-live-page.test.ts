import assert from 'node:assert/strict';
import { once } from 'node:events';
import { get, type IncomingMessage } from 'node:http';
import { createInterface } from 'node:readline';
import { text } from 'node:stream/consumers';
import { it, type TestContext } from 'node:test';
import type { Logger } from '@thaw/common/system/logger.ts';
import { resultFiles } from '@thaw/results/result-files.ts';
import { assertMatches } from '../../../test/support/assert-matches.ts';
import { temporaryFolder } from '../../../test/support/fixtures/temporary-folder.ts';
import { serveLivePage } from './serve-live-page.ts';
import { showRun } from './testing/shown-run.ts';

async function aPage(context: TestContext, isOutElsewhere = false) {
  const out = await temporaryFolder(context);
  const run = showRun(resultFiles(out).events);
  run.play.gather(2);
  await run.write();
  context.mock.timers.enable({ apis: ['setInterval'] });
  const warnings: string[] = [];
  const log = { warn: (_error: unknown, message: string) => warnings.push(message) } as unknown as Logger;
  const clock = { monotonic: () => run.play.now, wall: () => run.play.now };
  const page = await serveLivePage({
    job: run.job,
    listen: '127.0.0.1:0',
    token: null,
    out,
    isOutElsewhere,
    clock,
    log,
  });
  context.after(() => page.close());
  const ask = async (path: string) =>
    (await once(get(`http://${page.address}${path}`, { agent: false }), 'response'))[0] as IncomingMessage;
  return { ...run, page, warnings, ask };
}

it("on a cluster, the live page's lost-connection message suggests kubectl port-forward", async (context) => {
  const { ask } = await aPage(context, true);
  const document = await text(await ask('/'));
  const sections = [...document.matchAll(/<section id="(\w+)"/g)].map(([, id]) => id);
  assert.deepEqual(sections, ['now', 'curves', 'stages', 'trainers', 'events']);
  assert.match(document, /<title>digits<\/title>.*<h1>digits<\/h1>.*data-lost="[^"]*kubectl port-forward/s);
});

it("a connected browser receives the run's outcome before the live page server closes", async (context) => {
  const { ask, play, write, page } = await aPage(context);
  const lines = createInterface({ input: await ask('/updates') });
  const frames: { readonly title: string; readonly isOver: boolean }[] = [];
  lines.on('line', (line) => line.startsWith('data: ') && frames.push(JSON.parse(line.slice(6))));
  context.mock.timers.tick(1000);
  await once(lines, 'line');
  play.dispatch({ kind: 'cancel', reason: 'seen enough' });
  await write();
  await Promise.all([page.close(), once(lines, 'close')]);
  assert.deepEqual(
    frames.map(({ title, isOver }) => [title, isOver]),
    [
      ['digits', false],
      ['digits: cancelled', true],
    ],
  );
});

it('a page rendering error returns HTTP 500 and logs one warning', async (context) => {
  const { ask, job, page, warnings } = await aPage(context);
  context.mock.method(job, 'status', () => assert.fail('no status'));
  const response = await ask('/');
  assert.deepEqual([response.statusCode, await text(response)], [500, 'the page cannot be shown: no status\n']);
  const watching = text(await ask('/updates'));
  await page.close();
  assertMatches([await watching, warnings], ['', [/live page/]]);
});

it('the live page allows 200 connected browsers and rejects further ones', async (context) => {
  const { ask } = await aPage(context);
  const watching = await Promise.all(Array.from({ length: 200 }, () => ask('/updates')));
  assert.ok(watching.every((stream) => stream.resume().statusCode === 200));
  const refused = await ask('/updates');
  assert.equal(refused.statusCode, 503);
  assert.match(await text(refused), /too many.* 200/);
});

it('step losses are recorded every second, even if no browser is connected', async (context) => {
  const { ask, job } = await aPage(context);
  const status = job.status();
  const progress = { ...status.progress };
  context.mock.method(job, 'status', () => ({ ...status, progress }));
  for (const step of [1, 2]) {
    Object.assign(progress, { step, loss: 1 / step });
    context.mock.timers.tick(1000);
  }
  assert.match(await text(await ask('/')), /From 1 at step 1 to 0\.5 at step 2\./);
});
