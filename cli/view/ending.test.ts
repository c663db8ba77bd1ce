import assert from 'node:assert/strict';
import { it } from 'node:test';
import { secondsText } from '@thaw/common/text/number-text.ts';
import { paint } from '@thaw/terminal/styled-line.ts';
import { goldenFile } from '../../test/support/golden.ts';
import { endingLines, type RunEnding, writeEnding } from './ending.ts';
import { fakeTerminal } from './testing/fake-terminal.ts';
import { simulateRun } from './testing/simulated-run.ts';

const golden = goldenFile(import.meta.url);

const { report } = simulateRun();
const kept = 'out/digits keeps logs/ and events.jsonl.';
const succeeded: RunEnding = {
  kind: 'succeeded',
  out: 'out/digits',
  report,
  predictCommand: 'thaw predict out/digits IMAGE',
};
const endings: Readonly<Record<string, RunEnding>> = {
  succeeded,
  'succeeded without bad samples': {
    ...succeeded,
    report: { ...report, badSamples: { counts: { train: 0, validation: 0, test: 0 }, listed: [] } },
  },
  failed: {
    kind: 'failed',
    code: 'TooManyBadSamples',
    message:
      '30 of 960 train samples are unreadable; data.maxBadSamples allows 2 %:\n  a.png: found no PNG signature\n  and 29 more',
    kept,
    logLines: ['{"level":30,"msg":"ready"}', '\x1b[31mE\x1b[0m \x1b[2Jout of memory\r'],
  },
  'failed without a log': { kind: 'failed', code: 'BrokerLost', message: 'nats-server ended', kept, logLines: [] },
  cancelled: { kind: 'cancelled', kept },
};

for (const width of [120, 80, 40]) {
  it(`the run summary matches its golden file in a terminal of ${width} columns`, () => {
    const text = Object.entries(endings).map(([name, ending]) =>
      [`# ${name}`, ...endingLines(ending, width).map((spans) => paint(spans, false)), ''].join('\n'),
    );
    golden(`ending-${width}`, text.join('\n'));
  });
}

it("the run summary reports the command's duration, including the time before the job started", () => {
  const first = (seconds: number): string => paint(endingLines(succeeded, 80, seconds)[0] ?? [], false);
  assert.equal(
    first(report.seconds.total + 3600),
    `succeeded ${report.name} in ${secondsText(report.seconds.total + 3600)}`,
  );
  assert.equal(first(0), `succeeded ${report.name} in ${secondsText(report.seconds.total)}`);
});

it('the run summary shows "reused" instead of a duration for a stage loaded from the cache', () => {
  const reused = { job: 'earlier', uid: '01OLD', trainedAt: '2026-01-04T10:00:00.000Z' };
  const [first, ...others] = report.stages;
  assert.ok(first);
  const ending = { ...succeeded, report: { ...report, stages: [{ ...first, reused }, ...others] } };
  const [wide, narrow] = [80, 20].map((width) => endingLines(ending, width).map((spans) => paint(spans, false)));
  assert.match(wide?.find((line) => line.startsWith(first.name)) ?? '', / reused$/);
  assert.match(narrow?.find((line) => line.startsWith(first.name)) ?? '', /, reused$/);
});

it("the summary compares a language model's perplexity and completions before and after fine-tuning", () => {
  const completions = [{ prompt: 'All rights', before: ' the\n\n  the', after: ' reserved.' }];
  const test = { loss: 2.9, perplexity: 18.2, count: 20, epoch: 1, badSamples: 0, worstMistakes: [] };
  const baseline = { loss: 3.5, perplexity: 33.1, count: 20 };
  const ending = {
    ...succeeded,
    report: { ...report, task: 'languageModeling', test, baseline, completions } as const,
  };
  const text = endingLines(ending, 80).map((spans) => paint(spans, false)).join('\n'); // biome-ignore format: one chain
  assert.match(text, /^test +perplexity 33\.10* → 18\.20*, 20 texts$/m);
  assert.match(text, /^prompt +All rights\npretrained +the the\nfine-tuned +reserved\.$/m);
});

it('the run summary says how many samples were checked for near-duplicates if not all of them were', () => {
  const samples = { train: 122, validation: 16, test: 16 };
  const textOf = (compared: Readonly<Record<'train' | 'validation' | 'test', number>>, test: number): string => {
    const nearDuplicates = { compared, found: { validation: 0, test }, listed: [] };
    const ending = { ...succeeded, report: { ...report, samples, nearDuplicates } };
    return endingLines(ending, 200).map((spans) => paint(spans, false)).join('\n'); // biome-ignore format: one chain
  };
  const part = { train: 20, validation: 3, test: 3 };
  assert.match(textOf(part, 0), /^duplicates +only 26 of 154 \w+ compared; /m);
  assert.match(textOf({ train: 0, validation: 0, test: 0 }, 0), /^duplicates +not checked$/m);
  assert.match(textOf(part, 1), /^duplicates +1 test .*, 26 of 154 \w+ compared; see nearDuplicates/m);
  assert.doesNotMatch(textOf(samples, 0), /duplicates/);
  assert.doesNotMatch(textOf(samples, 1), /compared/);
});

it('the run summary goes to stdout on success, and to stderr on failure or cancellation', () => {
  for (const [name, ending] of Object.entries(endings)) {
    const [stdout, stderr] = [fakeTerminal({ columns: 80, rows: 40 }), fakeTerminal({ columns: 80, rows: 40 })];
    writeEnding(ending, { stdout: stdout.stream, stderr: stderr.stream });
    const hasResult = ending.kind === 'succeeded';
    assert.deepEqual([stdout.writes.length, stderr.writes.length], hasResult ? [1, 0] : [0, 1], name);
  }
});

it('the run summary is colored only if the output stream supports color', () => {
  for (const colours of [true, false]) {
    const { stream, screen } = fakeTerminal({ columns: 80, rows: 40, colours });
    writeEnding(succeeded, { stdout: stream, stderr: stream });
    assert.equal(screen.colours > 0, colours);
  }
});

const textLines = (ending: RunEnding): string[] => endingLines(ending, 200).map((spans) => paint(spans, false));
const gain = { read: 30, computed: 10, savedSeconds: 12, writtenBytes: 0, corrupt: 0 };
const calibrated = { temperature: 1.5, errorBefore: 0.25, errorAfter: 0.125 };

for (const [what, changes, lineCount] of [
  ['feature cache hits', { featureCache: gain }, 1],
  ['no cache line without cache hits', { featureCache: { ...gain, read: 0 } }, 0],
  ['cached and corrupt features', { featureCache: { ...gain, writtenBytes: 2_000_000, corrupt: 1 } }, 1],
  ['the calibration', { test: { ...report.test, calibrated } }, 1],
  ['why a run is served', { serving: { isServed: true, reason: 'it is better' } }, 1],
  ['why a run is not served', { serving: { isServed: false, reason: 'it is worse' } }, 1],
  ['advice without a command', { advice: { reason: 'train longer' } }, 1],
  ['no cache line without a feature cache', { featureCache: undefined }, 0],
  [
    'near-duplicates if 90% of the samples were compared',
    {
      samples: { train: 80, validation: 10, test: 10 },
      nearDuplicates: { compared: { train: 70, validation: 10, test: 10 }, found: { validation: 2, test: 1 } },
    },
    1,
  ],
  [
    'equal near-duplicate counts for both splits',
    { nearDuplicates: { compared: report.samples, found: { validation: 2, test: 2 } } },
    1,
  ],
] as const) {
  it(`the run summary reports ${what}`, () => {
    const usual = textLines(succeeded);
    const lines = textLines({ ...succeeded, report: { ...report, ...changes } as typeof report });
    const added = lines.filter((text) => !usual.includes(text));
    assert.equal(added.length, lineCount);
    golden(what, added);
  });
}

it('the run summary suggests a follow-up command, and notes unverified exports and reverted stages', () => {
  const stages = report.stages.map((stage, i) => (i === 1 ? { ...stage, rolledBack: {} } : stage));
  const checks = [{ format: 'gguf', program: 'llama.cpp', outcome: 'unchecked', reason: 'it is missing' }] as const;
  const text = textLines({
    ...succeeded,
    report: { ...report, stages, advice: { reason: 'train longer' } } as typeof report,
    betterCommand: 'thaw run more.yaml',
    checked: { checks, command: 'thaw model check' },
  }).join('\n');
  assert.match(text, /\ntip: train longer:\n {2}thaw run more\.yaml$/);
  assert.match(text, /^export +gguf .*not checked: it is missing; .*`thaw model check`$/m);
  assert.match(text, /^head +\d.*\nblock5 \(rolled back\) +\d/m);
});

it('a successful cluster job with an unreadable report still prints a short summary to stdout', () => {
  const { stream, writes } = fakeTerminal({ columns: 80, rows: 40 });
  const facts = { name: 'digits', out: 'pvc/thaw', weightsDigest: 'sha256:9', why: 'forbidden', next: 'thaw results' };
  writeEnding({ kind: 'succeededWithoutReport', ...facts }, { stdout: stream, stderr: null as never });
  golden('unreadable report', writes.join(''));
});

it('the run summary reports the number of test-time crops per sample', () => {
  const lines = textLines({ ...succeeded, report: { ...report, testViews: { clips: 1, crops: 3 } } });
  assert.match(lines.join('\n'), /^test .*, 30 samples, each with 3 crops$/m);
});

it('the run summary shows the stage table only if the table fits or the terminal width is unknown', () => {
  const header = 'stage       epochs  steps  best validation                  seconds';
  const hasTable = (columns: number): boolean => {
    const { stream, writes } = fakeTerminal({ columns: 200, rows: 40 });
    writeEnding(succeeded, { stdout: Object.assign(stream, { columns }), stderr: stream });
    return writes.join('').includes(header);
  };
  assert.deepEqual([header.length - 1, header.length, 0].map(hasTable), [false, true, true]);
});

it('detaching from a running job prints follow-up commands such as thaw status', () => {
  golden('view closed', textLines({ kind: 'left', name: 'digits', next: [{ what: 'watch', command: 'thaw status' }] }));
});

it('the run summary wraps warnings and tips to the terminal width', () => {
  const reason = 'no better '.repeat(12).trim();
  const flagged = { ...report, concerns: [{ kind: 'withinNoise', reason }], advice: { reason } } as const;
  const lines = endingLines({ ...succeeded, report: flagged }, 80)
    .map((spans) => paint(spans, false))
    .filter((one) => one.includes('better'));
  assert.deepEqual(
    lines.map((one) => one.length <= 80 && one.split(' ')[0]),
    ['warning', '', 'tip:', ''],
  );
});
