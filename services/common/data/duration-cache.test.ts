import assert from 'node:assert/strict';
import { readFile, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { type TestContext, test } from 'node:test';
import { temporaryFolder } from '../../../test/support/fixtures/temporary-folder.ts';
import { DurationCache, durationFolder, type FileSeconds } from './duration-cache.ts';

const contents = ['a', 'b', 'c'].map((digit) => digit.repeat(32)) as [string, string, string];

/** Looks up the duration once per probe result, and returns the durations. */
async function begun(context: TestContext) {
  const cache = await temporaryFolder(context);
  const file = path.join(cache, durationFolder, 'seconds-1');
  const lines = async (): Promise<string[]> => (await readFile(file, 'latin1')).split('\n');
  const written = async (count: number): Promise<void> => {
    while ((await lines().catch(() => [])).length <= count) await new Promise((resolve) => setImmediate(resolve));
  };
  const asked = (lengths: DurationCache, content: string | undefined, answer: FileSeconds) =>
    lengths.of(content, async () => answer);
  return { cache, file, written, asked };
}

test("a file's duration is probed once across processes", async (context) => {
  const { cache, written, asked } = await begun(context);
  const lengths = new DurationCache(cache);
  const [once, again] = await Promise.all([asked(lengths, contents[0], 3723.45), asked(lengths, contents[0], 1)]);
  assert.deepEqual([once, again, await asked(lengths, contents[1], 'unsaid')], [3723.45, 3723.45, 'unsaid']);
  await written(2);
  const other = new DurationCache(cache);
  assert.deepEqual([await asked(other, contents[0], 1), await asked(other, contents[1], 1)], [3723.45, 'unsaid']);
});

test('an unreadable or unidentified file is probed again', async (context) => {
  const { cache, written, asked } = await begun(context);
  const lengths = new DurationCache(cache);
  for (const content of [contents[0], undefined]) {
    assert.equal(await asked(lengths, content, 'unreadable'), 'unreadable');
    assert.equal(await asked(lengths, content, 2), 2);
  }
  assert.equal(await asked(lengths, undefined, 3), 3);
  await written(1);
});

test('a truncated line is ignored, and an unwritable cache only costs time', async (context) => {
  const { cache, file, written, asked } = await begun(context);
  await asked(new DurationCache(cache), contents[0], 12.5);
  await written(1);
  await writeFile(file, `${contents[0]} 12.5 s\n${contents[1]} 1`);
  const lengths = new DurationCache(cache);
  assert.deepEqual([await asked(lengths, contents[0], 3), await asked(lengths, contents[1], 10.24)], [12.5, 10.24]);
  await written(2);
  assert.equal(await asked(new DurationCache(file), contents[2], 4), 4);
});
