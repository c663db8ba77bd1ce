import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import path from 'node:path';
import { test } from 'node:test';
import { parse } from 'yaml';
import { repositoryRoot } from '../../../packages/setup/locations.mjs';
import type { resourceDefinition } from './resource-definition.ts';
import type { StructuralSchema } from './structural-schema.ts';
import { sweepResourceYaml } from './sweep-resource.ts';
import { structuralProblems } from './testing/structural-rules.ts';
import { valueProblems } from './testing/structural-value.ts';

const definition = parse(sweepResourceYaml()) as ReturnType<typeof resourceDefinition>;
const schema = definition.spec.versions[0]?.schema.openAPIV3Schema as StructuralSchema;
const example = parse(await readFile(path.join(repositoryRoot, 'examples', 'digits-sweep.yaml'), 'utf8'));

test('the sweep CRD has a valid structural schema', () => {
  assert.deepEqual(structuralProblems(schema), []);
});

test('the sweep CRD accepts a valid sweep file and rejects invalid ones', () => {
  assert.deepEqual(valueProblems(schema, example), []);
  const wrong = { ...example, spec: { ...example.spec, parameters: { 'train.seed': { values: [1], uniform: {} } } } };
  assert.match(valueProblems(schema, wrong).join('\n'), /has 2 keys/);
  assert.match(valueProblems(schema, { ...example, spec: { job: {} } }).join('\n'), /parameters is missing/);
});

test('the sweep CRD has the same Kubernetes kind as the example sweep file and allows unknown status fields', () => {
  assert.equal(definition.spec.names.kind, example.kind);
  assert.equal(schema.properties?.status?.['x-kubernetes-preserve-unknown-fields'], true);
});
