import assert from 'node:assert/strict';
import { test } from 'node:test';
import { CountList, TextList } from '@thaw/common/data/columns.ts';
import { SampleList } from '../../sample-list.ts';
import { describeTextGroups, withUniqueIds } from './sample-table.ts';

test('texts with a duplicate id are identified by their line numbers instead', () => {
  const written = [0, 5].map((offset) => ({
    id: '7',
    file: '/cache/texts',
    label: '',
    offset,
    bytes: 5,
    likelyGroup: 'a',
  }));
  const samples = Object.assign(new SampleList('/d', written), { groupColumn: 'group', annotationClasses: ['calm'] });
  const [lines, places] = [new CountList(), new TextList()];
  for (const line of [2, 4]) lines.push(line);
  samples.lists.push({ file: '/d/a.csv', lines });
  const named = withUniqueIds(samples, { root: '/d', locations: places, column: 'id' });
  assert.deepEqual(
    Array.from(named, ({ id, likelyGroup }) => `${id} of ${likelyGroup}`),
    ['a.csv:2 of a', 'a.csv:4 of a'],
  );
  assert.deepEqual([named.groupColumn, named.annotationClasses], ['group', ['calm']]);
});

test('texts are not described as grouped if their group column is empty', () => {
  const samples = new SampleList(
    '/d',
    ['a', 'b'].map((id) => ({ id, file: '/d/a.csv', label: '' })),
  );
  samples.groupColumn = 'group';
  describeTextGroups(samples);
  assert.equal(samples.likelyGroupSource, undefined);
});
