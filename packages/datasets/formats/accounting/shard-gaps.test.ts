import assert from 'node:assert/strict';
import { test } from 'node:test';
import { tarFile } from '../../../../test/support/fixtures/tar-file.ts';
import { indexFiles } from '../../testing/index-files.ts';
import { range } from '../../testing/media-files.ts';
import { InputLedger } from './input-ledger.ts';
import { shardGapWarnings } from './shard-gaps.ts';

const missingIn = (warnings: readonly string[]) => warnings.flatMap((one) => /missing \((.*)\)/.exec(one)?.[1] ?? []);

for (const [files, missing, ignore] of [
  ['train-00000-of-00003.parquet train-00002-of-00003.parquet', ['train-00001-of-00003.parquet']],
  ['a-00000-of-00002-0123456789abcdef.parquet', ['a-00001-of-00002.parquet']],
  ['a-1-of-2.jsonl a-2-of-2.jsonl', []],
  ['a-098.tar a-099.tar a-101.tar', ['a-100.tar']],
  ['a-00.tar a-02.tar', [], ['a-01.tar']],
  ['2019.csv 2021.csv', []],
  ['0003.json 0412.json', []],
] as const) {
  test(`${missing.length} missing shards are reported for ${files}`, () => {
    assert.deepEqual(missingIn(shardGapWarnings(files.split(' '), new InputLedger({ ignore }))), missing);
  });
}

const lines = (shard: number, recordOf: (text: string, i: number) => object) =>
  range(30)
    .map((i) => JSON.stringify(recordOf(`Text ${i} of shard ${shard}`, i)))
    .join('\n');

for (const [task, extension, shardOf] of [
  ['textClassification', 'jsonl', (shard: number) => lines(shard, (text, i) => ({ text, label: i % 2 }))],
  ['chat', 'jsonl', (shard: number) => lines(shard, (prompt) => ({ prompt, completion: 'Yes' }))],
  [
    'imageClassification',
    'tar',
    (shard: number) =>
      tarFile(Object.fromEntries(range(30).map((i) => [`${i % 2}/${shard}-${i}.jpg`, `${shard} ${i}`]))),
  ],
] as const) {
  test(`a missing shard is reported for ${task} from .${extension} files`, async (context) => {
    const files = Object.fromEntries([0, 2].map((shard) => [`part-00${shard}.${extension}`, shardOf(shard)]));
    assert.deepEqual(missingIn((await indexFiles(context, task, files)).warnings), [`part-001.${extension}`]);
  });
}
