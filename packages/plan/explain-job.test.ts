import assert from 'node:assert/strict';
import { it } from 'node:test';
import type { RuleEffect } from '@thaw/job/rules/rule.ts';
import { parse } from 'yaml';
import { resolvedTinyJob, someLabels } from '../../test/support/fixtures/resolved-tiny-job.ts';
import { aTinyJob } from '../../test/support/fixtures/tiny-job.ts';
import { explainJob, sideEffects } from './explain-job.ts';
import { allRules } from './rule-list.ts';

function explained(fields: object = {}) {
  const train = { microBatch: undefined, optimizer: undefined, schedule: undefined, ...fields };
  const changes = { spec: { model: { head: undefined }, data: { shards: undefined }, train } };
  const trace: RuleEffect[] = [];
  const job = resolvedTinyJob(changes, { facts: { trace, labels: someLabels([50_000, 50_000, 1]) } });
  const values = explainJob({ job, trace }, parse(aTinyJob(changes)));
  const at = (path: string) =>
    values.flatMap((one) => (one.path === path ? [one.origin, ...one.rules, one.field] : []));
  return { job, at, notes: sideEffects({ trace }) };
}

it('each value has its origin, its rules in order, and the field that overrides it', () => {
  const { at, notes } = explained();
  assert.deepEqual(at('stages.0.learningRate'), ['default', 'preset', 'probe-rate', 'large-batch', 'train.optimizer']);
  assert.deepEqual(at('data.shards'), ['default', 'more-shards', 'data.shards']);
  assert.deepEqual(at('model.head'), ['default', 'task-head', 'linear-probe', 'model.head']);
  assert.deepEqual(at('train.seed'), ['job file', 'train.seed']);
  assert.deepEqual(notes, []);
});

it('a setting that turns off a rule for another value is reported', () => {
  const { job, notes } = explained({ ema: { decay: 0.9 } });
  assert.equal(job.data.shards, 8);
  assert.match(notes.join(), /^train\.ema turns off the default more-shards/);
});

it('rules have distinct names', () => {
  assert.equal(new Set(allRules.map(({ name }) => name)).size, allRules.length);
});
