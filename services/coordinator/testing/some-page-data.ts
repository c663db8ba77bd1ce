// A finished run for tests of the report page: the real core decides, its real log is shown, and a test chooses the
// names.

import type { StagePlan } from '@thaw/job/job-plan.ts';
import type { PageData } from '@thaw/pages/report/page/page-data.ts';
import { runHistory } from '@thaw/pages/run-history.ts';
import { newEvents } from '@thaw/results/job-event.ts';
import type { Report, TestReport } from '@thaw/results/report.ts';
import { type RunSummary, summarize } from '@thaw/results/run-summary.ts';
import { sparseOf } from '@thaw/tasks/evaluation/sparse-counts.ts';
import { plainCrossEntropy } from '@thaw/tasks/objectives/classification/losses.ts';
import { confusionOf } from '@thaw/tasks/objectives/classification/test-details.ts';
import { eventLine } from '../core/state/event-log.ts';
import { buildReport } from '../output/build-report.ts';
import { aPreparedJob } from './a-prepared-job.ts';
import { aPlan, aStage, JobDriver, type Script } from './builders.ts';

export interface SomeRun {
  readonly report: Report;
  /** The text of events.jsonl. */
  readonly log: string;
  readonly summary: RunSummary;
}

const twoStages: readonly StagePlan[] = [aStage(), aStage({ name: 'block' })];

/** Plays a run to its end. `script`: right predictions of ten, by epoch; each stage has two epochs. */
export function someRun(stages = twoStages, script: Script = [5, 8, 7, 9]): SomeRun {
  const play = new JobDriver(aPlan({ stages })).gather(2).runToEnd(script);
  const report = buildReport(play.state, {
    weightsDigest: `sha256:${'9'.repeat(64)}`,
    dataDigest: `sha256:${'8'.repeat(64)}`,
    modelDigest: `sha256:${'7'.repeat(64)}`,
    seed: 7,
    loss: plainCrossEntropy,
    testIds: [],
    classes: ['no', 'yes'],
    endedAt: play.now,
  });
  const lines = play.state.outbox.map(eventLine);
  const summary = summarize(newEvents(lines, 0).map(({ event }) => event));
  return { report, log: lines.map((line) => `${line}\n`).join(''), summary };
}

export interface SomeChanges {
  readonly test?: Partial<TestReport>;
  readonly report?: Partial<Report>;
  readonly script?: Script;
}

export function someData(changes: SomeChanges = {}): PageData {
  const { report, summary } = someRun(twoStages, changes.script);
  const changed: Report = { ...report, ...changes.report, test: { ...report.test, ...changes.test } };
  return {
    report: changed,
    job: aPreparedJob({ stages: [aStage(), aStage()] }).job,
    origin: 'made up',
    endedAt: Date.UTC(2026, 0, 5, 12),
    history: runHistory(changed.stages, summary),
    thumbnails: changed.test.worstMistakes.map(() => ({ kind: 'none', reason: 'its file is no longer there' })),
    nearDuplicatePairs: [],
  };
}

/** Test metrics of named classes: each is recognized `hits` times and confused with the next class once. */
export function someTest(names: readonly string[], hits = 9): Partial<TestReport> {
  const size = names.length;
  const confusion = names.map((_, row) =>
    names.map((_other, column) => (row === column ? hits : column === (row + 1) % size ? 1 : 0)),
  );
  const metrics = { precision: 0.9, recall: 0.9, f1: 0.9, support: hits + 1 };
  return {
    classes: names,
    ...confusionOf(sparseOf(confusion.flat()), names),
    count: size * (hits + 1),
    accuracy: hits / (hits + 1),
    perClass: names.map((name) => ({ class: name, ...metrics })),
  };
}
