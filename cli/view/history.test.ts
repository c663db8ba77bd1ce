// The whole history of a run as it scrolls by on terminals of three widths, and as plain lines.

import assert from 'node:assert/strict';
import { it } from 'node:test';
import type { JobEvent } from '@thaw/results/job-event.ts';
import type { RunSummary } from '@thaw/results/run-summary.ts';
import { metricRules } from '@thaw/tasks/tasks.ts';
import { paint } from '@thaw/terminal/styled-line.ts';
import { goldenFile } from '../../test/support/golden.ts';
import { foldUpdate } from './fold-update.ts';
import { type Evaluated, type HistoryEntry, headingOf, historyLines, historyOf } from './history.ts';
import { simulateRun } from './testing/simulated-run.ts';
import { initialViewState } from './view-state.ts';

const golden = goldenFile(import.meta.url);

const run = simulateRun();
const entries: HistoryEntry[] = [];
let state = initialViewState({ monotonic: 0, wall: run.began });
for (const { update } of run.updates) {
  const folded = foldUpdate(state, update);
  state = folded.state;
  entries.push(...folded.history);
}

function textOf(entry: HistoryEntry | null): string {
  const lines = entry ? historyLines(entry, Number.POSITIVE_INFINITY) : [];
  return lines.map((spans) => paint(spans, false)).join('\n');
}

for (const width of [120, 80, 40]) {
  it(`the event history matches its golden file at ${width} columns`, () => {
    const shown = entries.filter(({ minor }) => !minor).flatMap((entry) => historyLines(entry, width));
    golden(`history-${width}`, shown.map((spans) => `${paint(spans, false)}\n`).join(''));
  });
}

it('the event history prints every event in full if the output is not a terminal', () => {
  const shown = entries.flatMap((entry) => historyLines(entry, Number.POSITIVE_INFINITY));
  golden('history-plain', shown.map((spans) => `${paint(spans, false)}\n`).join(''));
});

it('the "job started" line is styled as a warning if the job has warnings', () => {
  const started: JobEvent = {
    kind: 'jobStarted',
    uid: 'u',
    name: 'skin',
    jobDigest: 'sha256:0',
    trainers: 2,
    shards: 8,
    stages: ['head'],
    warnings: ['it starts from random weights'],
    id: '1.1',
    sequence: 1,
    at: new Date(run.began).toISOString(),
  };
  assert.deepEqual(historyOf(started, initialViewState({ monotonic: 0, wall: run.began }))?.content, {
    kind: 'prose',
    text: 'job skin: 1 stage, 2 trainers, 8 shards. warning: it starts from random weights',
    style: 'warning',
  });
});

it('the event history shows accuracy on the previous task if the job monitors catastrophic forgetting', () => {
  const view = initialViewState({ monotonic: 0, wall: run.began });
  const common = { id: '1.1', sequence: 1, at: new Date(run.began).toISOString() };
  const figures = { loss: 0.2, accuracy: 0.9, balancedAccuracy: 0.9, macroF1: 0.9, auc: 0.9, count: 500 };
  const retention = { accuracy: 0.875, loss: 0.4, drop: 0.025 };
  const events: readonly JobEvent[] = [
    { ...common, kind: 'oldTaskMeasured', oldTask: figures },
    { ...common, kind: 'epochEvaluated', stage: 0, epoch: 0, validation: figures, best: true, retention },
  ];
  const shown = events.map((event) => textOf(historyOf(event, view)));
  assert.match(shown[0] ?? '', /previous task before training: accuracy 90\.0 %, 500 samples$/);
  assert.match(shown[1] ?? '', /validation .* prev\. task 87\.5 % \(-2\.5 points\)$/);
  const evaluated = events[1] as Evaluated;
  const at = (width: number): string[] =>
    [headingOf(evaluated, view), historyOf(evaluated, view) as HistoryEntry].flatMap((entry) =>
      historyLines(entry, width).map((spans) => paint(spans, false)),
    );
  golden('previous task at 80 columns', at(80));
  assert.match(at(60)[1] ?? '', / val 0\.2000 +90\.0 %$/);
});

it('the event history reports lost trainers, scaling and paused training', () => {
  const view = initialViewState({ monotonic: 0, wall: run.began });
  const common = { id: '1.1', sequence: 1, at: new Date(run.began).toISOString() };
  for (const [event, style, text] of [
    [
      { kind: 'trainerLost', trainer: 'trainer-1', pid: 7, reason: 'was killed by SIGKILL' },
      'warning',
      'trainer-1 (pid 7) lost: was killed by SIGKILL',
    ],
    [
      { kind: 'trainerLeft', trainer: 'trainer-1', pid: 7, reason: 'the job wants 1 trainers' },
      'plain',
      'trainer-1 (pid 7) left: the job wants 1 trainers',
    ],
    [{ kind: 'coordinatorReplaced', term: 2 }, 'bold', 'another coordinator has taken over (term 2)'],
    [{ kind: 'trainersScaled', from: 1, to: 3 }, 'bold', 'scaled from 1 trainer to 3'],
    [
      { kind: 'trainingPaused', reason: '1 of at least 2 trainers are left', step: 9 },
      'warning',
      'paused after step 9: 1 of at least 2 trainers are left',
    ],
  ] as const) {
    const entry = historyOf({ ...common, ...event } as JobEvent, view) as HistoryEntry;
    const spans = historyLines(entry, 80).flat();
    assert.deepEqual([spans.at(-1)?.text, spans.at(-1)?.style, entry.minor], [text, style, false]);
  }
});

it('the event history shows the ranking of backbone blocks to unfreeze, and why each stage ended', () => {
  const seen = (index: number, name: string, firstEpoch: number) => ({ index, name, firstEpoch, best: null });
  const view = {
    ...initialViewState({ monotonic: 0, wall: run.began }),
    stagesTotal: 2,
    stages: [seen(0, 'head', 0), seen(1, 'block', 2)],
  };
  const common = { id: '1.1', sequence: 1, at: new Date(run.began).toISOString() };
  const ended = { stage: 1, name: 'block', reason: 'it fell', bestEpoch: 2, bestValue: 0.5, seconds: 3 };
  const rolledBack = { drop: 0.3, maxDrop: 0.1, toEpoch: 1 };
  const blocks = Array.from({ length: 9 }, (_, i) => ({
    block: `b${i}`,
    gradient: 1,
    weights: i + 2,
    ratio: 1 / (i + 2),
  }));
  for (const [event, said] of [
    [
      { kind: 'blocksRanked', stage: 0, samples: 64, blocks },
      /on 64 samples: b0 0\.5, b1 0\.333, .*b7 0\.111, and 1 more$/,
    ],
    [{ kind: 'stageEnded', ...ended, rolledBack }, /it fell; rolled back to epoch 2 of stage "head"$/],
    [{ kind: 'stageEnded', ...ended, rolledBack: { ...rolledBack, toEpoch: null } }, /rolled back .*pretrained/],
    [{ kind: 'stageEnded', ...ended }, /it fell; best epoch 1$/],
  ] as const) {
    const entry = historyOf({ ...common, ...event } as JobEvent, view) as HistoryEntry;
    assert.match(textOf(entry), said);
  }
});

function evaluated(epoch: number, validation: object): JobEvent {
  const common = { id: `1.${epoch}`, sequence: epoch + 1, at: new Date(run.began).toISOString() };
  return { ...common, kind: 'epochEvaluated', stage: 0, epoch, validation, best: true } as unknown as JobEvent;
}

it("the epoch table shows the metric that selects the stage's best epoch", () => {
  const head = { index: 0, name: 'head', firstEpoch: 0, best: null, metric: 'macroF1' };
  const view = { ...initialViewState({ monotonic: 0, wall: run.began }), stages: [head] };
  const event = evaluated(0, { loss: 0.2, accuracy: 0.9, macroF1: 0.41, count: 500 });
  assert.match(textOf(headingOf(event as Evaluated, view)), /loss macro-F1 +time$/);
  assert.match(textOf(historyOf(event, view)), /best .*validation 0\.2000 +0\.41/);
});

it("the epoch table's header is printed above the first displayed epoch, even in a resumed run", () => {
  const events = [3, 4].map((epoch) => JSON.stringify(evaluated(epoch, { loss: 0.2, accuracy: 0.9, count: 500 })));
  const { history } = foldUpdate(initialViewState({ monotonic: 0, wall: run.began }), { status: null, events });
  const [heading, ...rows] = history.map(textOf);
  assert.match(heading ?? '', /^ +loss accuracy +time$/);
  assert.deepEqual(
    rows.map((row) => /epoch +\d/.exec(row)?.[0]),
    ['epoch   4', 'epoch   5'],
  );
});

it('the epoch table right-aligns every metric name with its values', () => {
  const view = initialViewState({ monotonic: 0, wall: run.began });
  for (const [name, { title }] of metricRules) {
    if (name === 'loss') continue;
    const event = evaluated(0, { loss: 0.2, [name]: 0.5, count: 500 }) as Evaluated;
    const trained = {
      ...event,
      kind: 'epochTrained',
      seconds: 3,
      ...event.validation,
    } as unknown as NonNullable<RunSummary['latest']['epochTrained']>;
    const [heading, row] = [headingOf, historyOf].map((make) =>
      textOf(make(event, { ...view, latest: { epochTrained: trained } })),
    );
    const ends = [...(heading ?? '').matchAll(new RegExp(`${title}(?= )`, 'g'))].map((at) => at.index + title.length);
    const figures = [...(row ?? '').matchAll(/0\.2000 +\S+( %)?/g)].map((at) => at.index + at[0].length);
    assert.deepEqual([ends.length, ends], [2, figures], name);
  }
});

it("the epoch table's header shows only loss and time if there is no other metric", () => {
  const view = initialViewState({ monotonic: 0, wall: run.began });
  const event = evaluated(0, { loss: 0.2, count: 500 }) as Evaluated;
  const [heading = '', row = ''] = [headingOf, historyOf].map((make) => textOf(make(event, view)));
  assert.match(heading, /^ +loss +time$/);
  assert.match(row, /validation 0\.2000 *$/);
});

it('the epoch table shows fewer columns in a narrower terminal', () => {
  const retention = { accuracy: 0.875, loss: 0.4, drop: 0.025 };
  const event = { ...evaluated(1, { loss: 0.2, accuracy: 0.9, count: 500 }), retention } as Evaluated;
  const textAt = (width: number, epoch = 1, best = true): string => {
    const trained = { epoch, loss: 0.3, accuracy: 0.8, seconds: 3 } as unknown as NonNullable<
      RunSummary['latest']['epochTrained']
    >;
    const entry = historyOf(
      { ...event, best },
      { ...initialViewState({ monotonic: 0, wall: run.began }), latest: { epochTrained: trained } },
    );
    return paint(historyLines(entry as HistoryEntry, width).flat(), false)
      .replaceAll(/ +/g, ' ')
      .trim();
  };
  assert.deepEqual(
    [120, 60, 59, 20].map((width) => textAt(width)),
    [
      '0:00 epoch 2 best train 0.3000 80.0 % validation 0.2000 90.0 % 3.0 s prev. task 87.5 % (-2.5 points)',
      '0:00 epoch 2 best val 0.2000 90.0 %',
      'epoch 2 best val 0.2000 90.0 %',
      '2 best 90.0 %',
    ],
  );
  assert.equal(textAt(20, 1, false), '2 90.0 %');
  assert.equal(
    textAt(100, 0),
    '0:00 epoch 2 best train val 0.2000 90.0 % prev. task 87.5 % (-2.5 points)',
    'metrics of another epoch are left out',
  );
});
