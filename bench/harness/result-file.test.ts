import assert from 'node:assert/strict';
import { test } from 'node:test';
import { withResult } from './result-file.ts';

const epyc = { cpu: 'EPYC', cores: 2, node: 'v20.20.2' };
const xeon = { ...epyc, cpu: 'Xeon' };
const file = {
  benchmark: 'accuracy',
  version: '0.3.0',
  machine: epyc,
  options: {},
  results: [
    { name: 'ner', score: 1 },
    { name: 'pairs', score: 2 },
  ],
};

test('rerunning one case on another machine keeps the order, version and machine of the other results', () => {
  assert.deepEqual(withResult(file, { name: 'ner', score: 3 }, ['name'], { version: '0.4.0', machine: xeon }), {
    ...file,
    version: undefined,
    results: [
      { name: 'ner', score: 3, version: '0.4.0', measuredOn: xeon },
      { name: 'pairs', score: 2, version: '0.3.0' },
    ],
  });
});

test('a new case is appended, and the file keeps a version that all results share', () => {
  const { version, results } = withResult(file, { name: 'chat', score: 3 }, ['name'], file);
  assert.equal(version, '0.3.0');
  assert.deepEqual(results.slice(2), [{ name: 'chat', score: 3, version: '0.3.0' }]);
});
