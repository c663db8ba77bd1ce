import assert from 'node:assert/strict';
import { test } from 'node:test';
import { samplesOf, wanted } from './request-samples.ts';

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

test('samples are named by their files or their places, and only several are answered by a list', async () => {
  const named = async (body: string, type: string) => {
    const { samples, isList } = await samplesOf(Buffer.from(body), type, { task: 'textClassification' });
    return [isList, ...samples.map(({ name }) => name)];
  };
  const part = '--x\r\nContent-Disposition: form-data; name="file"; filename="a.txt"\r\n\r\nOne.\r\n--x--\r\n';
  assert.deepEqual(await named('One.', 'text/plain'), [false, 'sample']);
  assert.deepEqual(await named('{"text": "One."}', ''), [false, 'sample']);
  assert.deepEqual(await named('[{"text": "One."}, {"text": "Two."}]', ''), [true, '0', '1']);
  assert.deepEqual(await named(part, 'multipart/form-data; boundary=x'), [true, 'a.txt']);
});

test('what a request holds is said for the kind of model', () => {
  const tasks = ['imageClassification', 'textClassification', 'questionAnswering'] as const;
  assert.deepEqual(
    tasks.map((task) => wanted({ task })),
    [
      'the bytes of a picture, or a form with several as files',
      'the bytes of a text, or a form with several as files, or JSON: {"text": "…"}, or a list of them',
      'JSON: {"question": "…", "context": "…"}, or a list of them',
    ],
  );
});

test('JSON that is no sample is refused with the first five of its fields, where it has any', async () => {
  for (const [json, found] of [
    ['null', 'other JSON'],
    ['"One."', 'other JSON'],
    ['[["One."]]', 'other JSON'],
    ['{"a":1,"b":1,"c":1,"d":1,"e":1,"f":1}', 'other JSON with the fields a, b, c, d, e'],
    ['{"question":"","context":"He."}', 'other JSON with the fields question, context'],
    ['{"question":"Who?","context":"He.","id":1}', 'other JSON with the fields question, context, id'],
  ] as const) {
    await assert.rejects(samplesOf(Buffer.from(json), 'application/json', { task: 'questionAnswering' }), {
      code: 'DataInvalid',
      message: new RegExp(`^found ${found}; expected JSON`),
    });
  }
});
