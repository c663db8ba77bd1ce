import assert from 'node:assert/strict';
import { it } from 'node:test';
import type { InferenceContext } from '../inference-context.ts';
import { ResultJournal } from './result-journal.ts';
import { buildKeys } from './result-keys.ts';

for (const [storage, folder, expected] of [
  ['on a disk', '/out', 3600],
  ['in a bucket', null, 60],
] as const) {
  it(`a journal ${storage} saves ${expected} segments in its second hour`, async ({ mock }) => {
    mock.timers.enable({ apis: ['setTimeout'] });
    let segments = 0;
    const output = { folder, partial: { write: async () => void segments++ } };
    const context = { ending: new AbortController().signal } as InferenceContext;
    const sample = { name: 'a', file: 'a' };
    const journal = new ResultJournal(context, output as never, new Map([[sample, 'key']]));
    for (let second = 0; second <= 7200; second++) {
      mock.timers.tick(1000);
      await journal.add([[sample, second]]);
      if (second === 3600) segments = 0;
    }
    assert.equal(segments, expected);
  });
}

it('results that are keyed by a build hold for clips, unless they may be of an AVI file', async () => {
  const files = ['a.mp4', 'b.AVI', '-'].map((name) => ({ name, file: name }));
  const samples = [...files, { name: 'c', file: 'c.tar', piece: { offset: 0, bytes: 1 } }];
  const context = { scratch: '/scratch' } as InferenceContext;
  const keys = await buildKeys(context, samples, { task: 'videoClassification', settings: {} });
  assert.deepEqual([...keys.keys()], files.slice(0, 1));
});
