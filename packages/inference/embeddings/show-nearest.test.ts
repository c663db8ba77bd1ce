import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import path from 'node:path';
import { it } from 'node:test';
import { capturedWorld } from '@thaw/cli/testing/captured-world.ts';
import { temporaryFolder, writeFiles } from '../../../test/support/fixtures/temporary-folder.ts';
import { withInferenceContext } from '../inference-context.ts';
import { showNearest } from './show-nearest.ts';
import { writeEmbeddings } from './testing/stored-embeddings.ts';

it('thaw nearest does not print a text twice when the text and its ID are identical', async (context) => {
  const cwd = await temporaryFolder(context);
  const whole = '🦊'.repeat(2000);
  await writeEmbeddings(path.join(cwd, 'a.npy'), [
    [{ id: 'One.', text: 'One.' }, Float32Array.of(1, 0)],
    [{ id: 'b', text: whole }, Float32Array.of(0, 1)],
  ]);
  await writeFiles(cwd, { 'mine.html': '<main>' });
  const show = async (page: string, json: boolean) => {
    const world = capturedWorld({ cwd, cacheDirectory: cwd });
    await withInferenceContext(world, (work) =>
      showNearest(work, 'a.npy', ['One.'], { engine: 'cpu', top: 1, json, page }),
    );
    return world.stdoutText();
  };
  assert.match(await show('near.html', false), /^One\.\n {3}0\.000 {2}b {2}🦊/);
  assert.deepEqual(JSON.parse(await show('near.html', true)), {
    query: 'One.',
    nearest: [{ id: 'b', similarity: 0, text: whole }],
  });
  assert.ok((await readFile(path.join(cwd, 'near.html'), 'utf8')).includes(`>${whole}<`));
  await assert.rejects(show('mine.html', false), { code: 'OutputConflict' });
});

it('thaw nearest finds neighbors across all row groups of a Parquet file', async (context) => {
  const cwd = await temporaryFolder(context);
  const [long, wide] = ['a'.repeat(2 ** 19), 'b'.repeat(100)];
  await writeEmbeddings(path.join(cwd, 'a.parquet'), [
    [{ id: 'a', text: long }, Float32Array.of(0, 1)],
    [{ id: 'b', text: wide }, Float32Array.of(4, 3)],
    [{ id: 'One.', text: 'One.' }, Float32Array.of(1, 0)],
  ]);
  const world = capturedWorld({ cwd, cacheDirectory: cwd });
  const options = { engine: 'cpu', top: 2, json: false, page: 'near.html' } as const;
  await withInferenceContext(world, (work) => showNearest(work, 'a.parquet', ['One.'], options));
  assert.equal(world.stdoutText(), `One.\n   0.800  b  ${wide}\n   0.000  a  ${long.slice(0, 2000)}\n`);
  assert.match(world.stderrText(), /^.* near\.html\n$/);
  const page = await readFile(path.join(cwd, 'near.html'), 'utf8');
  assert.match(page, / 3 texts in <code>a\.parquet<\/code>.*<code>out<\/code>/);
  assert.deepEqual(page.match(/(?<=<p class="file">)[^<]*/g), ['', 'b', 'a']);
});
