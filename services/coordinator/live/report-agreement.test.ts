// The live page of a finished run and its report show the same values.

import assert from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import { it, type TestContext } from 'node:test';
import { reportPage } from '@thaw/pages/report/page/report-page.ts';
import { activitySecondsOf } from '@thaw/results/activities.ts';
import type { Report } from '@thaw/results/report.ts';
import { resultFiles } from '@thaw/results/result-files.ts';
import { temporaryFolder } from '../../../test/support/fixtures/temporary-folder.ts';
import { aStage } from '../testing/builders.ts';
import { someData } from '../testing/some-page-data.ts';
import { showRun } from './testing/shown-run.ts';

const textOf = (html: string): string => html.replace(/(<[^>]*>|\s)+/g, ' ').replaceAll('&quot;', '"');
const found = (text: string, pattern: RegExp) => Array.from(text.matchAll(pattern), ([, value]) => value);

/** The fourth epoch, which is the second stage's second, is the best. */
async function bothPages(context: TestContext, changes: Partial<Report> = {}, minEpochs = 1) {
  const out = await temporaryFolder(context);
  const advanceOn = { metric: 'accuracy', mode: 'max', patience: 9, minDelta: 0, minEpochs } as const;
  const stages = [aStage(), aStage({ name: 'block', advanceOn })];
  const script = [5, 8, 7, 9];
  const data = someData({ report: changes, script });
  const resolved = data.job.stages.map((stage, i) => (i === 1 ? { ...stage, name: 'block', advanceOn } : stage));
  await writeFile(resultFiles(out).report, JSON.stringify(data.report));
  const { play, page, write } = showRun(resultFiles(out).events, { stages }, out);
  play.gather(2).runToEnd(script);
  play.dispatch({ kind: 'exported', weightsDigest: data.report.weightsDigest });
  await write();
  return {
    live: textOf((await page.make()).sections.join()),
    report: textOf(reportPage({ ...data, job: { ...data.job, stages: resolved } })),
  };
}

it('both pages number the tested epoch within its stage, wherever they name it', async (context) => {
  const { live, report } = await bothPages(context);
  const named = /(?:test of |weights |weights of |exported \()(epoch \d+(?: of stage "\w+")?)/g;
  const tested = 'epoch 2 of stage "block"';
  assert.deepEqual(found(live, named), [tested, tested, tested]);
  assert.deepEqual(found(report, named), [tested, tested]);
  for (const page of [live, report]) assert.doesNotMatch(page, /epoch [34]/);
});

for (const [what, total, shown, other] of [
  ['the sum of the activities', 20, '35.0', []],
  ["the job's duration, if the activities cover less", 50, '50.0', ['15.0']],
] as const) {
  it(`the time on both pages is ${what}`, async (context) => {
    const changes = { seconds: { total, training: 10 }, secondsByActivity: activitySecondsOf(() => 5) };
    const { live, report } = await bothPages(context, changes);
    assert.deepEqual(
      [
        / time (\S+) s report /.exec(live)?.[1],
        / time (\S+) s /.exec(report)?.[1],
        /(\S+) s of wall/.exec(report)?.[1],
      ],
      [shown, shown, shown],
    );
    assert.deepEqual(found(report, / Other (\S+) s/g), other);
  });
}

it('both pages explain advanceOn.minEpochs for the stages in which it excludes an epoch', async (context) => {
  const notes = /stage ("\w+", [^.]* \d+) [^.]*advanceOn\.minEpochs/g;
  for (const page of Object.values(await bothPages(context, {}, 2)))
    assert.match(found(page, notes).join('|'), /^"block"[^|]* 2$/);
  for (const page of Object.values(await bothPages(context))) assert.deepEqual(found(page, notes), []);
});
