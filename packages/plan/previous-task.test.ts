import assert from 'node:assert/strict';
import { hash } from 'node:crypto';
import path from 'node:path';
import { type TestContext, test } from 'node:test';
import { digestOf } from '@thaw/common/data/digest.ts';
import { contentDigits } from '@thaw/common/data/manifest.ts';
import type { ModelSource } from '@thaw/models/sources/model-source.ts';
import { resolvedTinyJob } from '../../test/support/fixtures/resolved-tiny-job.ts';
import { folderWith } from '../../test/support/fixtures/temporary-folder.ts';
import { tinyGraph, tinyWeights } from '../../test/support/fixtures/tiny-graph.ts';
import { openPreviousTask, withPreviousTask } from './previous-task.ts';

const graph = tinyGraph();
const weights = tinyWeights(graph);

/** The previous task of a classifier for cats, dogs and emus. Its files are listed but never decoded. */
async function opened(context: TestContext, list: string, changes: Partial<ModelSource> = {}) {
  const folder = await folderWith(context, { 'old.csv': list, 'a.png': 'a', 'b.png': 'bb' });
  const job = resolvedTinyJob({ spec: { retention: { source: 'file:old.csv' } } });
  const source = { graph, weights, labels: ['cat', 'dog', 'emu'], ...changes } as ModelSource;
  return openPreviousTask(job, source, { baseDirectory: folder, cacheDirectory: folder, keepsDigests: false });
}

const list = 'path,label\nb.png,cat\na.png,emu\n';

test("samples of the previous task are labeled with the pretrained classifier's class indices", async (context) => {
  const { columns } = (await opened(context, list)) ?? {};
  assert.deepEqual([columns?.ids, columns?.labels, columns?.byteLengths], [['a.png', 'b.png'], [2, 0], [1, 2]]); // biome-ignore format: a table
});

const withoutBias = new Map([...weights].filter(([name]) => name !== 'head/output/bias'));

for (const [what, given, changes, code, message] of [
  ['too few class names', list, { labels: ['cat', 'emu'] }, 'ModelInvalid', /found 2 labels for an output of 3/],
  ['missing classifier weights', list, { weights: withoutBias }, 'NotSupported', /no values for head\/output\/bias/],
  ['a split column', 'path,label,split\na.png,cat,test\n', {}, 'DataInvalid', /found a column "split"; expected none/],
] as const) {
  test(`loading the previous task's dataset fails with ${what}`, (context) =>
    assert.rejects(opened(context, given, changes), { code, message }));
}

test('the error for labels that the pretrained classifier does not know lists the first five', async (context) => {
  const labels = [...'gfedcba'];
  const folder = await folderWith(context, Object.fromEntries(labels.map((_, i) => [`${i}.png`, 'a'])));
  const rows = labels.map((label, i) => `${path.join(folder, `${i}.png`)},${label}`);
  await assert.rejects(opened(context, ['path,label', ...rows].join('\n')), {
    message: /found the labels a, b, c, d, e and 2 more; expected classes of the source's classifier: cat, dog, emu$/,
  });
});

test("the previous task's dataset records a content hash for each file", async (context) => {
  const { columns, plan } = (await opened(context, list)) ?? {};
  const contents = ['a', 'bb'].map((text) => hash('sha256', text).slice(0, contentDigits));
  assert.deepEqual([columns?.contents, plan?.classes], [contents, 3]);
});

test('the data digest changes if a sample of the previous task changes', () => {
  const data = { manifest: { digest: 'sha256:a', sets: { train: 1 } }, warnings: ['x'] };
  const columns = { ids: ['a'], labels: [1], contents: ['c'] };
  const joined = (given: object) =>
    withPreviousTask(data as never, { columns: { ...columns, ...given }, warnings: ['y'] } as never);
  const one = joined({});
  assert.deepEqual(
    [one.warnings, Object.keys(one.manifest.sets)],
    [
      ['x', 'y'],
      ['train', 'retention'],
    ],
  );
  const digests = [{}, { labels: [2] }, { contents: ['d'] }, { ids: ['b'] }, { timeRanges: [] }].map(
    (given) => joined(given).manifest.digest,
  );
  assert.equal(new Set([...digests, 'sha256:a']).size, 6);
  assert.equal(joined({ paths: ['/elsewhere'] }).manifest.digest, one.manifest.digest);
  assert.equal(one.manifest.digest, digestOf('["sha256:a","retention",["a"],[1],["c"]]'), 'stopped runs have it');
});
