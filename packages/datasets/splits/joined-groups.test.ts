import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { splitNames } from '@thaw/common/data/manifest.ts';
import { indexFiles } from '../testing/index-files.ts';

/** Indexes 240 texts of 60 sessions, with the given speaker of each. */
async function indexed(context: TestContext, speakerOf: (i: number) => number, data = {}) {
  const rows = Array.from({ length: 240 }, (_, i) => `${i},text ${i},${'ab'[i % 2]},S${i >> 2},P${speakerOf(i)}`);
  const files = { 'all.csv': ['id,text,label,session,speaker', ...rows].join('\n') };
  const { manifest, reading } = await indexFiles(context, 'textClassification', files, data);
  const divided = (groupOf: (i: number) => number): number => {
    const all = splitNames.flatMap((set) => [...new Set(Array.from(manifest.sets[set].ids, (id) => groupOf(+id)))]);
    return all.length - new Set(all).size;
  };
  return { sessions: divided((i) => i >> 2), speakers: divided(speakerOf), reading };
}

/** Two speakers share four sessions. */
const inPairs = (i: number): number => 2 * (i >> 4) + ((i >> 1) % 2);
const everywhere = (i: number): number => (i >> 1) % 23;

test('a split keeps the groups of both columns intact', async (context) => {
  const { sessions, speakers, reading } = await indexed(context, inPairs);
  assert.deepEqual([sessions, speakers], [0, 0]);
  assert.match(reading.splits ?? '', /15 groups from the columns "session", "speaker"/);
});

test('columns that together relate all samples are refused until the job names one', async (context) => {
  const message = /"session", "speaker".* 240 of 240 .*data\.split\.group=/;
  await assert.rejects(indexed(context, everywhere), { code: 'DataInvalid', message });
  assert.equal((await indexed(context, everywhere, { split: { group: 'speaker' } })).speakers, 0);
});
