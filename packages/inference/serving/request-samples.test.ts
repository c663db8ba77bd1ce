import assert from 'node:assert/strict';
import { test } from 'node:test';
import { goldenFile } from '../../../test/support/golden.ts';
import { expectedBody, samplesOf } from './request-samples.ts';

const golden = goldenFile(import.meta.url);

test('a text-pair model requires both the "text" and "text_pair" fields', async () => {
  const submit = async (value: unknown, hasPairs: boolean): Promise<string[]> => {
    const body = Buffer.from(JSON.stringify(value));
    const { samples } = await samplesOf(body, 'application/json', { task: 'textClassification', hasPairs });
    return samples.map(({ bytes }) => Buffer.from(bytes).toString());
  };
  const pair = { text: 'It\nrains.', text_pair: 'It is\nwet.' };
  assert.deepEqual(await submit([pair, pair], true), ['It rains.\nIt is\nwet.', 'It rains.\nIt is\nwet.']);
  await assert.rejects(submit({ text: 'It rains.' }, true), /expected .*\{"text": "…", "text_pair": "…"\}/);
  await assert.rejects(submit(pair, false), /expected .*\{"text": "…"\}/);
});

test('a request with more than 256 samples or a repeated form field is rejected', async () => {
  const texts = (count: number) => Buffer.from(JSON.stringify(Array(count).fill({ text: 'a' })));
  assert.equal((await samplesOf(texts(256), '', { task: 'textClassification' })).samples.length, 256);
  await assert.rejects(
    samplesOf(texts(257), '', { task: 'textClassification' }),
    /found 257 samples; expected at most 256/,
  );
  const twice = Buffer.from('question=a&context=b&context=c');
  const form = 'application/x-www-form-urlencoded';
  await assert.rejects(samplesOf(twice, form, { task: 'questionAnswering' }), /repeated/);
  await assert.rejects(
    samplesOf(twice, 'text/plain; charset=runes', { task: 'questionAnswering' }),
    /the unknown encoding runes/,
  );
});

test('samples in a batch request are named by their file name or array index', async () => {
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

test("the description of each task's expected request body matches the golden file", () => {
  const tasks = ['imageClassification', 'textClassification', 'questionAnswering'] as const;
  golden(
    'expected bodies',
    tasks.map((task) => expectedBody({ task })),
  );
});

test('the error for a JSON request body of the wrong shape lists up to five of the fields received', async () => {
  for (const [json, found] of [
    ['null', 'unexpected JSON'],
    ['"One."', 'unexpected JSON'],
    ['[["One."]]', 'unexpected JSON'],
    ['{"a":1,"b":1,"c":1,"d":1,"e":1,"f":1}', 'unexpected JSON with the fields a, b, c, d, e'],
    ['{"question":"","context":"He."}', 'unexpected JSON with the fields question, context'],
    ['{"question":"Who?","context":"He.","id":1}', 'unexpected JSON with the fields question, context, id'],
  ] as const) {
    await assert.rejects(samplesOf(Buffer.from(json), 'application/json', { task: 'questionAnswering' }), {
      code: 'DataInvalid',
      message: new RegExp(`^found ${found}; expected JSON`),
    });
  }
});
