import assert from 'node:assert/strict';
import { it } from 'node:test';
import { aStage } from '@thaw/coordinator/testing/builders.ts';
import { someData, someRun } from '@thaw/coordinator/testing/some-page-data.ts';
import { runHistory } from '../../../run-history.ts';
import { reportPage } from '../report-page.ts';

/** Right predictions of ten, by epoch: two for each of three stages. */
const script = [8, 5, 9, 6, 4, 7];

/** Returns the displayed gain of the last stage. `undone` has the epoch that each rolled-back stage returned to. */
function broughtByLast(onEnter: 'continue' | 'restoreBest', undone: Readonly<Record<number, number | null>>) {
  const { report, summary } = someRun([aStage(), aStage({ name: 'block' }), aStage({ name: 'all' })], script);
  const stages = report.stages.map((stage, i) => {
    const toEpoch = undone[i];
    return toEpoch === undefined ? stage : { ...stage, rolledBack: { drop: 0.3, maxDrop: 0.1, toEpoch } };
  });
  const { job, ...data } = someData();
  const [resolved] = job.stages;
  const page = reportPage({
    ...data,
    report: { ...report, stages },
    job: { ...job, stages: stages.flatMap(() => (resolved ? { ...resolved, onEnter } : [])) },
    history: runHistory(stages, summary),
  });
  const [text = ''] = [...page.matchAll(/<p class="stat">(.*?)<\/p>/g)].map(([, inner]) => inner).slice(-1);
  return text.replace(/<[^>]*>/g, '');
}

for (const [what, onEnter, undone, said] of [
  ['the preceding epoch', 'continue', {}, '60.0 % → 70.0 % +10.0 points'],
  ['the best epoch of the previous stage', 'restoreBest', {}, '90.0 % → 70.0 % −20.0 points'],
  ['the epoch that a rollback restored', 'continue', { 1: 1 }, '50.0 % → 70.0 % +20.0 points'],
  [
    'the best epoch of the last stage that was not rolled back',
    'restoreBest',
    { 1: 1 },
    '80.0 % → 70.0 % −10.0 points',
  ],
  ['no baseline if all earlier stages were rolled back', 'restoreBest', { 0: null, 1: null }, '70.0 %'],
] as const) {
  it(`a stage's accuracy gain is measured against ${what} (stage entered with "${onEnter}")`, () => {
    const brought = broughtByLast(onEnter, undone);
    assert.equal(brought.split(' validation accuracy')[0], said);
  });
}

it("the report's header lists each stage's gain and outcome, unless there is only one stage", () => {
  const { report } = someRun([aStage(), aStage({ name: 'block' }), aStage({ name: 'all' })], script);
  const stages = report.stages.map((stage, i) => (i === 2 ? { ...stage, rolledBack: { toEpoch: 2 } } : stage));
  const header = (count: number): string => {
    const page = reportPage({ ...someData(), report: { ...report, stages: stages.slice(0, count) } });
    return page.slice(page.indexOf('<header>'), page.indexOf('</header>')).replace(/(<[^>]*>|\s)+/g, ' ');
  };
  assert.match(
    header(3),
    /head 80\.0 % \S+ accepted block 90\.0 % \+10\.0 points exported all 70\.0 % −20\.0 points rolled back/,
  );
  assert.doesNotMatch(header(1), /outcome/);
});
