import assert from 'node:assert/strict';
import { it } from 'node:test';
import { metricsIn } from '@thaw/results/metric-text.ts';
import type { RunEnding } from './ending.ts';
import { createJsonView } from './json-view.ts';
import { fakeTerminal } from './testing/fake-terminal.ts';
import { simulateRun } from './testing/simulated-run.ts';

const run = simulateRun();
const { weightsDigest, jobDigest, test } = run.report;

function aView() {
  const [stdout, stderr] = [0, 0].map(() => fakeTerminal({ columns: 80, rows: 24, isTTY: false }));
  assert.ok(stdout && stderr);
  return { view: createJsonView({ stdout: stdout.stream, stderr: stderr.stream }), stdout, stderr };
}

it('JSON output prints each event exactly once and ends with a runEnded line', () => {
  const { view, stdout, stderr } = aView();
  view.starting('starting the coordinator');
  for (const { update } of run.updates.slice(0, 100)) view.update(update);
  const repeated = run.updates.slice(0, 100).flatMap(({ update }) => update.events);
  view.update({ status: null, events: repeated });
  view.warn('for people');
  for (const { update } of run.updates.slice(100)) view.update(update);
  view.end({ kind: 'cancelled', kept: 'nothing' });
  view.end({ kind: 'cancelled', kept: 'nothing' });
  const lines = stdout.writes.join('').split('\n');
  const events = run.updates.flatMap(({ update }) => update.events);
  assert.deepEqual(lines, [...events, '{"kind":"runEnded","outcome":"cancelled","kept":"nothing"}', '']);
  assert.equal(stderr.writes.join(''), 'warning: for people\n');
});

const endings: readonly { readonly ending: RunEnding; readonly line: object }[] = [
  {
    ending: { kind: 'succeeded', out: 'out', report: run.report, predictCommand: 'thaw predict out IMAGE' },
    line: {
      outcome: 'succeeded',
      out: 'out',
      report: 'out/report.json',
      weightsDigest,
      jobDigest,
      test: metricsIn(test),
      badSamples: { train: 1, validation: 0, test: 0 },
      predictCommand: 'thaw predict out IMAGE',
    },
  },
  {
    ending: { kind: 'failed', code: 'BrokerLost', message: 'two\nlines', kept: 'out', logLines: ['a'] },
    line: { outcome: 'failed', code: 'BrokerLost', message: 'two\nlines', kept: 'out', logLines: ['a'] },
  },
  {
    ending: {
      kind: 'succeededWithoutReport',
      name: 'a',
      out: 'pvc/thaw',
      weightsDigest,
      why: 'no',
      next: 'thaw results a',
    },
    line: { outcome: 'succeeded', out: 'pvc/thaw', weightsDigest, next: 'thaw results a' },
  },
  { ending: { kind: 'left', name: 'a', next: [] }, line: { kind: 'viewLeft', name: 'a' } },
];

for (const { ending, line } of endings) {
  it(`the JSON view writes one final line for the outcome "${ending.kind}"`, () => {
    const { view, stdout } = aView();
    view.end(ending);
    assert.deepEqual(JSON.parse(stdout.writes.join('')), { kind: 'runEnded', ...line });
  });
}

it("the first JSON event has the live dashboard's URL, unless the URL needs port forwarding", () => {
  const pagesOf = (place: { url: string; command?: string }): unknown[] => {
    const { view, stdout } = aView();
    view.page(place);
    view.update({ status: null, events: run.updates.flatMap(({ update }) => update.events).slice(0, 2) });
    return stdout.writes.map((text) => JSON.parse(text).page);
  };
  assert.deepEqual(pagesOf({ url: 'http://a/' }), ['http://a/', undefined]);
  assert.deepEqual(pagesOf({ url: 'http://a/', command: 'kubectl port-forward' }), [undefined, undefined]);
});

it("the last line of a run's JSON output says whether each exported model was verified", () => {
  const { view, stdout, stderr } = aView();
  const checks = [{ format: 'gguf', program: 'llama.cpp', outcome: 'unchecked', reason: 'it is missing' }] as const;
  view.stopping('stopping');
  view.end({ kind: 'succeeded', out: 'out', report: run.report, predictCommand: '', checked: { checks, command: '' } });
  assert.deepEqual([JSON.parse(stdout.writes.join('')).checks, stderr.writes], [checks, ['stopping\n']]);
});
