import assert from 'node:assert/strict';
import { test } from 'node:test';
import { assertMessages } from '../../testing/assert-messages.ts';
import {
  completeRows,
  incompleteRowText,
  isBlankRow,
  maxBadSamplesSetting,
  misplacedWarnings,
  missingText,
  missingWarnings,
  requireCompleteRows,
  requireFewMissing,
} from './missing.ts';

const columns = { path: 0, label: 1, hasInlineSamples: false, warnings: [] };
const gap = (line: number) => ({ id: `r${line}`, column: 'label', line });

test('a whitespace-only row is treated as blank, unless the whitespace could be an unlabeled text sample', () => {
  const row = { values: ['\u00A0', ' ', ''], line: 2 };
  const kinds = [{}, { label: undefined }, { hasInlineSamples: true }, { label: undefined, hasInlineSamples: true }];
  assert.deepEqual(
    kinds.map((kind) => isBlankRow(row, { ...columns, ...kind })),
    [true, true, true, false],
  );
});

test('table rows with an empty sample cell or an empty label cell are filtered out', () => {
  const rows = [
    ['a', 'x'],
    ['b', ''],
    ['', 'x'],
  ].map((values, line) => ({ values, line }));
  const unanswered = { values: ['c', ''], line: 3, structures: new Map([[1, []]]) };
  assert.deepEqual([...completeRows([...rows, unanswered], columns)], [rows[0]]);
});

test('the message about skipped samples counts missing files and missing values separately', () => {
  assert.match(
    missingText({ length: 7, missing: ['a'], lacking: [gap(2), gap(3)] }),
    /^3 of 10 .*1 is missing \(a\), .*2 lack .*\(r2 .*"label" in line 2, r3 .*"label" in line 3\)$/,
  );
  assert.match(missingText({ length: 7, missing: [], lacking: [gap(2)] }), /cannot be used: 1 lacks a value/);
  assert.equal(incompleteRowText({ id: 'a', column: 'cls', why: 'which tars need' }), 'has no "cls", which tars need');
  assert.throws(() => requireCompleteRows({ lacking: [gap(2)] }, 'a.csv'), {
    message: /^a\.csv:2: column "label" is empty; \D*$/,
  });
});

test('the value suggested for data.maxBadSamples is the fraction of bad samples, rounded up', () => {
  assert.deepEqual(
    [0.07, 1 / 3, 0.999].map(maxBadSamplesSetting),
    ['0.07', '0.34', '1'].map((limit) => `data.maxBadSamples=${limit}`),
  );
});

test('the error for too many invalid annotations suggests a data.maxBadSamples value that would allow them', () => {
  const samples = { length: 8, misplaced: ['a', 'b'].map((id) => ({ id, reason: 'is off' })) };
  for (const [labels, found, limit] of [
    ['entities', '2 of 10 texts have an entity .*: a is off, b is off', 0.2],
    ['answers', '2 of 8 questions have an answer .*: a is off, b is off', 0.25],
    ['replies', '2 of 10 conversations have no answer: a is off, b is off', 0.2],
    ['moments', '2 of 40 segments cannot be used: a is off, b is off', 0.05],
  ] as const) {
    const message = new RegExp(`^spec.data.source: ${found}; .*at most 1 ?%.*maxBadSamples=${limit}\``);
    const segmentCount = labels === 'moments' ? 40 : 0;
    assert.throws(() => misplacedWarnings({ ...samples, segmentCount }, { labels, missingMax: 0.01 }), { message });
  }
});

test('the warning about missing files uses the singular or plural as appropriate', () => {
  const warned = (...missing: string[]) => missingWarnings({ length: 7, missing, lacking: [] }).join();
  assert.match(warned('a'), /1 is missing \(a\); skipping it$/);
  assert.match(warned('a', 'b', 'c'), /3 are missing \(a, b, c\); skipping them$/);
});

test('missing samples are skipped up to the allowed fraction', () => {
  const missing = ['a', 'b', 'c', 'd'];
  const few = { length: 96, missing, lacking: [] };
  requireFewMissing(few, { missingMax: 0.04 });
  assertMessages(missingWarnings(few), [/^4 of 100 .*4 are missing \(a, b, c and 1 more\)/]);
  assert.throws(() => requireFewMissing({ ...few, length: 95 }, { missingMax: 0.04 }), {
    code: 'SourceNotFound',
    message: /4 of 99 .*at most 4 ?%.*`--set data\.maxBadSamples=0\.041`/,
  });
  const gap = { length: 9, missing: [], lacking: [{ id: 'a', column: 'label', line: 7 }] };
  assert.throws(() => requireFewMissing(gap, {}), {
    code: 'DataInvalid',
    message: /1 lacks a value \(a has no "label" in line 7\)/,
  });
  assert.deepEqual(missingWarnings({ length: 0, missing: [], lacking: [] }), []);
});

test('answers that do not match their context cause a warning, or an error if there are too many', () => {
  const misplaced = [{ id: '7', reason: 'has "Ada" elsewhere' }];
  assert.match(
    misplacedWarnings({ length: 10, misplaced }, { missingMax: 0.1 })[0] ?? '',
    /^1 of 10 questions has an answer .*: 7 has "Ada" elsewhere$/,
  );
  assert.throws(() => misplacedWarnings({ length: 9, misplaced }, { missingMax: 0.1 }), { code: 'DataInvalid' });
});
