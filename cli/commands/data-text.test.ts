// Tests the output of `thaw data check`.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { CheckedData } from '@thaw/datasets/check-data.ts';
import { checkSummary, findingsCsv } from './data.ts';

const whole: CheckedData = {
  samples: 40,
  missing: [],
  unreadable: [],
  copies: [],
  isEnough: true,
  over: [],
  warnings: [],
};
const found = (id: string) => ({ id, set: null, reason: 'is bad' });
const linesOf = (changes: Partial<CheckedData>): string[] =>
  checkSummary('job.yaml', { ...whole, ...changes }, { maxBadSamples: 0.1, noun: 'video' })
    .split('\n')
    .slice(0, -1);
const skipped = 'training skips them (data.maxBadSamples: 0.1)';

const cases: readonly (readonly [string, Partial<CheckedData>, readonly string[]])[] = [
  [
    'a fully readable dataset',
    { warnings: ['few videos'] },
    ['job.yaml: all 40 videos can be read', 'warning: few videos'],
  ],
  [
    'one unreadable sample',
    { unreadable: [{ ...found('a'), set: 'test' }] },
    [`job.yaml: 1 of 40 videos is missing or unreadable: ${skipped}`, '  a (test): is bad'],
  ],
  [
    'an unusable action segment',
    { moments: { listed: 90, unusable: [found('a')] } },
    [`job.yaml: 1 of 90 action segments cannot be used: ${skipped}`, '  a: is bad'],
  ],
  [
    'one sample with two review findings, and two duplicates',
    { doubtful: [found('a'), found('a')], copies: [found('b'), found('c')] },
    [
      'job.yaml: all 40 videos can be read; 1 needs review; 2 are duplicates',
      ...['a', 'a', 'b', 'c'].map((id) => `  ${id}: is bad`),
    ],
  ],
];

for (const [what, changes, lines] of cases) {
  test(`the data check summary reports ${what}`, () => assert.deepEqual(linesOf(changes), lines));
}

test('the data check does not suggest raising the maxBadSamples option if every sample is bad', () => {
  const firstLine = (listed: number) => {
    const over = [{ of: 'moments', bad: 1, samples: listed, allowed: 0 }] as const;
    return linesOf({ moments: { listed, unusable: [found('a')] }, over })[0] ?? '';
  };
  assert.match(firstLine(4), /: 1 of 4 action segments \(0 allowed\); `--set data\.maxBadSamples=0\.\d+`/);
  assert.match(firstLine(1), /: 1 of 1 action segments \(0 allowed\)$/);
});

test('the data check summary lists the first 20 bad samples, and counts the rest', () => {
  const lastLines = (count: number) =>
    linesOf({ missing: Array.from({ length: count }, (_, i) => found(`${i + 1}.mp4`)) }).slice(20);
  assert.deepEqual(lastLines(20), ['  20.mp4: is bad']);
  assert.match(lastLines(23).join('\n'), /^ {2}20\.mp4: is bad\nand 3 more: --list FILE/);
});

test('the data check CSV lists missing, unusable, unreadable, suspicious and duplicate samples', () => {
  const text = findingsCsv({
    ...whole,
    missing: [found('a')],
    moments: { listed: 1, unusable: [found('b')] },
    unreadable: [{ id: 'c', set: 'test', reason: 'is torn', label: 'jump', line: 7 }],
    doubtful: [found('d')],
    copies: [found('e')],
  });
  const [a, b, d, e] = [...'abde'].map((id) => `"${id}",,"is bad",,`);
  assert.deepEqual(text.split('\n').slice(1, -1), [a, b, '"c","test","is torn","jump",7', d, e]);
});
