// The live page in a real browser during a run: updates appear, expanded sections stay open, a lost connection is
// reported and restored, and the outcome is shown last.

import assert from 'node:assert/strict';
import { after, it } from 'node:test';
import { setTimeout as delay } from 'node:timers/promises';
import { systemClock } from '@thaw/common/system/clock.ts';
import { createLogger } from '@thaw/common/system/logger.ts';
import { serveLivePage } from '@thaw/coordinator/live/serve-live-page.ts';
import { showRun } from '@thaw/coordinator/live/testing/shown-run.ts';
import { aStage } from '@thaw/coordinator/testing/builders.ts';
import { pageToken, pageUrl } from '@thaw/results/page-url.ts';
import { resultFiles } from '@thaw/results/result-files.ts';
import { chromiumFile, type Page, withPage } from '../support/chromium.ts';
import { temporaryFolder } from '../support/fixtures/temporary-folder.ts';

const browser = chromiumFile();
const hangMilliseconds = 120_000;

const out = await temporaryFolder({ after });

/** Waits for a text on the page. */
async function shows(page: Page, expected: RegExp): Promise<void> {
  const until = performance.now() + hangMilliseconds;
  for (;;) {
    const text = await page.evaluate<string>('document.body.innerText');
    if (expected.test(text)) return;
    if (performance.now() > until) assert.match(text, expected);
    await delay(50);
  }
}

it('the live page updates during a run, reconnects after a lost connection, and shows the final state', {
  skip: browser ? false : 'no chromium on PATH',
}, async () => {
  const run = showRun(resultFiles(out).events, { stages: [aStage(), aStage({ name: 'block' })] });
  const { play, job } = run;
  play.gather(12);
  await run.write();
  const shown = { job, out, isOutElsewhere: false, clock: systemClock, log: createLogger({ name: 'test' }) };
  const first = await serveLivePage({ ...shown, token: pageToken('secret'), listen: '127.0.0.1:0' });
  await withPage(browser as string, pageUrl(first.address, 'secret'), async (page) => {
    await shows(page, /Stage 1 of 2/);
    await page.evaluate('document.querySelector("#events details").open = true');
    for (const [width, scheme] of [
      [390, 'dark'],
      [1280, 'light'],
    ] as const) {
      await page.show({ width, height: 900, scheme });
      assert.ok((await page.evaluate<number>('document.documentElement.scrollWidth')) <= width);
    }
    play.reportAll().reportAll();
    await run.write();
    await shows(page, /Loss\n.*1 done, at most 2/s);
    assert.equal(await page.evaluate('document.querySelector("#events details").open'), true);
    assert.deepEqual(page.complaints, []);
    await first.close();
    await shows(page, /Connection lost/);
    const second = await serveLivePage({ ...shown, token: pageToken('secret'), listen: first.address });
    play.dispatch({ kind: 'cancel', reason: 'enough' });
    await run.write();
    await shows(page, /Cancelled\n+enough.*no longer updates/s);
    await second.close();
    await delay(100);
    assert.equal(await page.evaluate('document.getElementById("connection").textContent'), '');
  });
});
