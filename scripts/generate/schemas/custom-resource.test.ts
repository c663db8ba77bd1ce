import assert from 'node:assert/strict';
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { jobSchema } from '@thaw/job/schema/job.ts';
import type { JsonSchema } from '@thaw/job/schema/json-schema.ts';
import { completedJob } from '@thaw/job/short-form.ts';
import { isSweep, parseSweep } from '@thaw/sweep/parse-sweep.ts';
import { parse } from 'yaml';
import { customResourceYaml } from './custom-resource.ts';
import type { resourceDefinition } from './resource-definition.ts';
import { type StructuralSchema, structural } from './structural-schema.ts';
import { structuralProblems } from './testing/structural-rules.ts';
import { valueProblems } from './testing/structural-value.ts';

const text = customResourceYaml();
const definition = parse(text) as ReturnType<typeof resourceDefinition>;
const [version] = definition.spec.versions;
const schema = version?.schema.openAPIV3Schema as StructuralSchema;

const bytesMax = 200 * 1024;
const examples = fileURLToPath(new URL('../../../examples/', import.meta.url));

function aJob(change: (spec: Record<string, unknown>) => void = () => {}): Record<string, unknown> {
  const spec = {
    task: 'imageClassification',
    model: { source: 'file:model.json', head: [{ globalAveragePooling: {} }, { dense: { units: 8 } }] },
    data: { source: 'file:data', shards: 4, augment: [{ flip: {} }] },
    train: {
      optimizer: { adamw: { learningRate: 1e-3 } },
      schedule: { stages: [{ name: 'head', trainable: ['head/**'], epochs: 1 }] },
    },
  };
  change(spec);
  return { apiVersion: 'thaw.dev/v1alpha1', kind: 'FineTuneJob', metadata: { name: 'skin-lesions' }, spec };
}

test('the job CRD has a valid Kubernetes structural schema', () => {
  assert.deepEqual(structuralProblems(schema), []);
});

test('the job CRD is small enough for a client-side apply', () => {
  assert.ok(Buffer.byteLength(text) < bytesMax, `${Buffer.byteLength(text)} bytes`);
});

test('the job CRD declares the scale subresource and the columns for kubectl get', () => {
  assert.equal(definition.metadata.name, 'finetunejobs.thaw.dev');
  assert.deepEqual(definition.spec.names.shortNames, ['ftj']);
  assert.deepEqual(version?.subresources, {
    status: {},
    scale: {
      specReplicasPath: '.spec.trainers.replicas',
      statusReplicasPath: '.status.trainers.replicas',
      labelSelectorPath: '.status.trainers.selector',
    },
  });
  const narrow = version?.additionalPrinterColumns.filter((column) => !('priority' in column));
  const columns = narrow?.map(({ name }) => name.toUpperCase());
  assert.deepEqual(columns, ['STATE', 'PROGRESS', 'STAGE', 'LOSS', 'TRAINERS', 'NOW', 'ETA', 'REASON', 'AGE']);
  const wide = version?.additionalPrinterColumns.filter((column) => 'priority' in column).map(({ name }) => name);
  assert.deepEqual(wide, ['Bottleneck', 'Served', 'Next']);
  const { replicas } = schema.properties?.spec?.properties?.trainers?.properties ?? {};
  assert.equal(replicas?.default, 1, 'GET /scale fails where replicas may be missing');
  assert.deepEqual(schema.properties?.spec?.properties?.trainers?.default, {}, 'and it is filled in');
});

test('the job CRD leaves the shard count, micro-batch size and local step count unset by default', () => {
  const { data, train } = schema.properties?.spec?.properties ?? {};
  for (const field of [data?.properties?.shards, train?.properties?.microBatch, train?.properties?.localSteps])
    assert.ok(field && field.default === undefined);
});

test('the status schema of the job CRD has field descriptions and allows unknown fields', () => {
  const { status } = schema.properties ?? {};
  assert.match(status?.properties?.progress?.properties?.percent?.description ?? '', /Percentage/);
  assert.match(status?.properties?.conditions?.items?.properties?.reason?.description ?? '', /Machine-readable/);
  assert.equal(status?.['x-kubernetes-preserve-unknown-fields'], true);
});

const refused: [string, (spec: Record<string, unknown>) => void, RegExp][] = [
  ['an unknown key', (spec) => Object.assign(spec, { modle: {} }), /modle is unknown/],
  [
    'two keys in a one-of field',
    (spec) => Object.assign(spec.train as object, { optimizer: { sgd: {}, adam: {} } }),
    /found 2/,
  ],
  ['an empty one-of field', (spec) => Object.assign(spec.model as object, { head: [{}] }), /found 0/],
  [
    'a learning rate of 0',
    (spec) => Object.assign(spec.train as object, { optimizer: { sgd: { learningRate: 0 } } }),
    /out of b/,
  ],
  ['a fraction in an integer field', (spec) => Object.assign(spec.data as object, { shards: 1.5 }), /1\.5 .*integer/],
  ['a value outside its enum', (spec) => Object.assign(spec, { task: 'poetry' }), /not in the enum/],
  ['a source without a scheme', (spec) => Object.assign(spec.data as object, { source: 'data' }), /"data" .*match/],
  [
    'both preset and stages',
    (spec) => Object.assign((spec.train as { schedule: object }).schedule, { preset: 'full' }),
    /found 2/,
  ],
];

test('the job CRD accepts a valid job', () => {
  assert.deepEqual(valueProblems(schema, aJob()), []);
});

for (const [what, change, expected] of refused) {
  test(`the job CRD rejects ${what}`, () => {
    assert.match(valueProblems(schema, aJob(change)).join('\n'), expected);
  });
}

test('the example jobs are valid under both the zod schema and the CRD', {
  skip: !existsSync(examples) && 'no examples',
}, () => {
  const files = readdirSync(examples).filter((name) => name.endsWith('.yaml'));
  assert.ok(files.length > 0, 'no example has the ending .yaml');
  for (const file of files) {
    const text = readFileSync(examples + file, 'utf8');
    if (isSweep(text)) {
      assert.ok(parseSweep({ text, fileName: file, named: null, set: [] }));
      continue;
    }
    const job = completedJob(parse(text), file).value;
    assert.deepEqual(valueProblems(schema, job), [], file);
    assert.deepEqual(valueProblems(schema, jobSchema.parse(job)), [], `${file} with its defaults`);
  }
});

/** Each breaks one rule; without the rule's check these pass unnoticed. */
const broken: [string, StructuralSchema | Record<string, unknown>, RegExp][] = [
  ['const', { type: 'string', const: 'a', maxLength: 1 }, /const is forbidden/],
  ['anyOf', { type: 'string', anyOf: [], maxLength: 1 }, /anyOf is forbidden/],
  ['$ref', { $ref: '#/x', type: 'object' }, /\$ref is forbidden/],
  ['a missing type', { properties: {} }, /the type is undefined/],
  [
    'both properties and additionalProperties',
    { type: 'object', properties: {}, additionalProperties: false },
    /both .*additionalProp/,
  ],
  ['a numeric exclusive bound', { type: 'number', exclusiveMinimum: 0 }, /exclusiveMinimum must/],
  ['a default out of bounds', { type: 'integer', minimum: 1, default: 0 }, /default: 0 is out of bounds/],
  ['an unbounded string type', { type: 'string' }, /string without a bound/],
  [
    'a validation rule on an unknown field',
    { type: 'object', 'x-kubernetes-validations': [{ rule: 'self.a == 1', message: 'a' }] },
    /unknown field a/,
  ],
  [
    'a validation rule that its default violates',
    {
      type: 'object',
      default: {},
      properties: { a: { type: 'integer', default: 1 } },
      'x-kubernetes-validations': [{ rule: 'self.a == 1', message: 'a' }],
    },
    /a default cannot meet/,
  ],
];

for (const [what, field, expected] of broken) {
  test(`the CRD schema validator rejects a field with ${what}`, () => {
    const { status: _status, ...properties } = schema.properties ?? {};
    const changed = { ...schema, properties: { ...properties, odd: field as StructuralSchema } };
    assert.match(structuralProblems(changed).join('\n'), expected);
  });
}

test('CRD generation fails on an unsupported JSON Schema keyword instead of dropping it', () => {
  const odd = { type: 'string', contentEncoding: 'base64' } as JsonSchema;
  assert.throws(() => structural({ type: 'object', properties: { odd } }), /odd: found the keyword contentEncoding/);
});
