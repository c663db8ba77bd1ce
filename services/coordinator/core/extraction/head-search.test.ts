import assert from 'node:assert/strict';
import { it } from 'node:test';
import { candidatesOf } from '@thaw/graph/head-search/candidates.ts';
import { aPlan, incarnationOf, JobDriver } from '../../testing/builders.ts';
import { directiveMessage } from '../membership/directive.ts';
import { chooseHead } from './head-search.ts';

const search = { cuts: ['deep', 'shallow'], poolings: ['mean', 'ordered'], samples: 100, chunks: 3 } as const;
const scored = (scores: readonly number[], samples = 100) =>
  candidatesOf(search).map((candidate, i) => ({ ...candidate, score: scores[i] as number, samples }));

for (const [title, scores, samples, expected] of [
  ['keeps the default against a small lead on few samples', [0.6, 0.5, 0.5, 0.63], 100, 'deep mean'],
  [
    'keeps the default against a lead that one of many candidates has by chance',
    [0.56, 0.5, 0.5, 0.624],
    157,
    'deep mean',
  ],
  ['follows a small lead on many samples', [0.6, 0.5, 0.5, 0.63], 2000, 'shallow ordered'],
  ['prefers the deeper of two similar candidates', [0.4, 0.6, 0.4, 0.63], 100, 'deep ordered'],
  ['keeps the default without readable samples', [0, 0, 0, 0], 0, 'deep mean'],
] as const) {
  it(`a head search ${title}`, () => {
    const { cut, pooling } = chooseHead(search, scored(scores, samples).reverse());
    assert.equal(`${cut} ${pooling}`, expected);
  });
}

it('a large job drops blocks only for a large lead, and chooses the pooling at the depth that it keeps', () => {
  const chosen = (scores: number[]) => {
    const { cut, pooling } = chooseHead({ ...search, depthLeadMin: 0.1 }, scored(scores, 2000));
    return `${cut} ${pooling}`;
  };
  assert.equal(chosen([0.5, 0.55, 0.63, 0.6]), 'deep ordered');
  assert.equal(chosen([0.27, 0.43, 0.37, 0.63]), 'shallow ordered');
});

it('the pass over all samples starts when every depth is scored, and names the chosen head', () => {
  const play = new JobDriver(aPlan({ chunks: 8, replicas: 1, headSearch: search })).gather(1);
  const report = (finished: number[], scores: ReturnType<typeof scored> = []) => {
    const revision = play.state.directive?.revision ?? 0;
    const extracted = { revision, finished, scores, capacity: 2, room: 'job', features: null };
    play.dispatch({ kind: 'extracted', from: incarnationOf(0), extracted });
    const { extract, head } = directiveMessage(play.state) ?? {};
    return [extract?.searchStep, extract?.chunks, head];
  };
  const scores = scored([0.3, 0.4, 0.5, 0.9]);
  assert.deepEqual(report([0]), ['candidates', 3, undefined]);
  assert.deepEqual(report([0, 1, 2]), ['scores', 2, undefined]);
  assert.deepEqual(report([1], scores.slice(2)), ['scores', 2, undefined]);
  assert.deepEqual(report([0], scores.slice(0, 2)), [undefined, 8, { cut: 'shallow', pooling: 'ordered' }]);
});
