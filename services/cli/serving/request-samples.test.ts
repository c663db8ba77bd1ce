import assert from 'node:assert/strict';
import { test } from 'node:test';
import { samplesOf } from './request-samples.ts';

test('a model that judges two texts together takes both, as transformers names them, and not one', async () => {
  const ask = async (value: unknown, hasPairs: boolean): Promise<string[]> => {
    const body = Buffer.from(JSON.stringify(value));
    const { samples } = await samplesOf(body, 'application/json', { task: 'textClassification', hasPairs });
    return samples.map(({ bytes }) => Buffer.from(bytes).toString());
  };
  const pair = { text: 'It\nrains.', text_pair: 'It is\nwet.' };
  assert.deepEqual(await ask([pair, pair], true), ['It rains.\nIt is\nwet.', 'It rains.\nIt is\nwet.']);
  await assert.rejects(ask({ text: 'It rains.' }, true), /expected .*\{"text": "…", "text_pair": "…"\}/);
  await assert.rejects(ask(pair, false), /expected .*\{"text": "…"\}/);
});

test('a request has at most 256 samples, and a form one question', async () => {
  const texts = (count: number) => Buffer.from(JSON.stringify(Array(count).fill({ text: 'a' })));
  assert.equal((await samplesOf(texts(256), '', { task: 'textClassification' })).samples.length, 256);
  await assert.rejects(
    samplesOf(texts(257), '', { task: 'textClassification' }),
    /found 257 samples; expected at most 256/,
  );
  const twice = Buffer.from('question=a&context=b&context=c');
  const form = 'application/x-www-form-urlencoded';
  await assert.rejects(samplesOf(twice, form, { task: 'questionAnswering' }), /some of them several times/);
  await assert.rejects(
    samplesOf(twice, 'text/plain; charset=runes', { task: 'questionAnswering' }),
    /the unknown encoding runes/,
  );
});
