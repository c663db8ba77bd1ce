import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type JsonSchema, jobJsonSchema } from '@thaw/job/schema/json-schema.ts';
import { referencePage } from './reference-page.ts';
import { isSupported } from './supported.ts';

const page = referencePage();

function fieldNames({ properties = {}, items }: JsonSchema, shallow: readonly string[]): string[] {
  const own = Object.entries(properties).flatMap(([name, field]) => [
    name,
    ...(shallow.includes(name) ? Object.keys((field.items ?? field).properties ?? {}) : fieldNames(field, shallow)),
  ]);
  return items ? [...own, ...fieldNames(items, shallow)] : own;
}

test('the job file reference page lists every field of the job schema', () => {
  const rows = [...page.matchAll(/^ *- \[?`([^`]+)`/gm)].map(([, name = '']) => name);
  const named = [...page.matchAll(/ Has ((?:`\w+`, )+)as /g)].flatMap(([, names = '']) => names.match(/\w+/g) ?? []);
  // Nested fields of the pods that refer to the trainers' and of Kubernetes lists are not listed.
  const shallow = ['coordinator', 'preprocessing', 'tolerations', 'envFrom'];
  assert.deepEqual([...rows, ...named].toSorted(), fieldNames(jobJsonSchema(), shallow).toSorted());
});

test('the job file reference page refers back to an already described field instead of repeating it', () => {
  assert.match(page, /^- `adamw`: .* Has `learningRate`, .*`sgd`\. Has `beta1`, `beta2`, `epsilon`, .*`adam`/m);
  assert.match(page, /^- `metric` \(same as \[`metric`\]\(#spectrainschedulestagesadvanceon\)\)/m);
});

test('every link on the reference page points to one of its headings', () => {
  const anchors = [...page.matchAll(/^## `(.+)`$/gm)].map(([, title = '']) =>
    title.toLowerCase().replaceAll(/[^a-z]/g, ''),
  );
  const links = [...new Set(Array.from(page.matchAll(/\]\(#([^)]+)\)/g), ([, target = '']) => target))];
  assert.ok(links.length > 5);
  assert.deepEqual(links.toSorted(), anchors.filter((anchor) => links.includes(anchor)).toSorted());
});

const cases: [string, unknown, boolean][] = [
  ['spec.task', 'imageClassification', true],
  ['spec.data.format', 'kinetics', false],
  ['spec.model.source', 'file:model.json', true],
  ['spec.model.source', 's3://bucket/model.json', true],
  ['spec.data.source', 'hf:owner/data', false],
  ['spec.model.head.[].dense.units', 8, true],
  ['spec.train.optimizer.adamw.weightDecay', 0.1, true],
  ['spec.train.loss.crossEntropy', {}, true],
  ['spec.train.loss.huber', {}, true],
  ['spec.train.schedule.preset', 'lp-ft', true],
  ['spec.train.schedule.preset', 'auto', true],
  ['spec.output.formats', ['keras'], true],
  ['spec.output.formats', ['tfjs'], true],
];

for (const [path, value, supported] of cases) {
  test(`the job file reference documents ${path}: ${JSON.stringify(value)} as ${supported ? 'supported' : 'not supported yet'}`, () => {
    assert.equal(isSupported(path.split('.'), value), supported);
  });
}

test('the job file reference lists exactly the supported values of a field', () => {
  assert.match(page, /^- `task` \(`imageClassification`[^*]*; \*\*required/m);
  assert.match(page, /^- `format` \(`imageFolder`, `csv`, `jsonl`, `webdataset`\): /m);
  assert.match(page, /^- `preset` \(.*`auto`\): /m);
  assert.match(page, /^ {2}- `onExceed` \(`stop`, `rollback`\): /m);
  assert.match(page, /^- `l2` \(number ≥ 0; default `0`\): L2/m);
});
