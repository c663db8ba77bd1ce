import assert from 'node:assert/strict';
import { it } from 'node:test';
import { nearestPage } from './nearest-page.ts';

const about = { name: 'a.npy', model: 'net', noun: 'picture', queryCount: 1 };
const sample = (id: string) =>
  ({ id, thumbnail: { kind: 'made', jpeg: Buffer.from('abc'), width: 3, height: 2 } }) as const;

it('the nearest-neighbor page shows thumbnails of a query and its neighbors, with cosine similarities', () => {
  const page = nearestPage({
    ...about,
    count: 2,
    queries: [{ query: sample('a'), nearest: [{ ...sample('b'), similarity: 0.5 }] }],
  });
  assert.match(page, / 2 pictures in .*<section class="pictures".*Query 1.*<b>0\.500<\/b><\/p><p class="file">b</s);
  assert.ok(page.includes('<img src="data:image/jpeg;base64,YWJj" width="3" height="2" alt="picture b">'));
  assert.doesNotMatch(page, /queries are shown/);
  assert.match(page, /<ol class="mistakes">/);
  assert.doesNotMatch(page, /<script/);
});

it('the nearest-neighbor page shows a note if the query is the only sample', () => {
  const page = nearestPage({ ...about, count: 1, queries: [{ query: sample('a'), nearest: [] }] });
  assert.match(page, / 1 picture in .*no other picture\./s);
});

it('the nearest-neighbor page uses larger cards for texts, and notes how many queries are shown', () => {
  const text = { id: null, thumbnail: { kind: 'quoted', text: 'a' } } as const;
  const page = nearestPage({
    ...about,
    count: 2,
    queryCount: 7,
    queries: [{ query: text, nearest: [{ ...text, similarity: 1 }] }],
  });
  assert.match(page, /The first 1 of 7 queries are shown\..*<section class="texts".*<ol class="mistakes large">/s);
});
