import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import path from 'node:path';
import { it } from 'node:test';
import { capturedWorld } from '@thaw/cli/testing/captured-world.ts';
import { imageModality } from '@thaw/tasks/modalities/images/images.ts';
import { textModality } from '@thaw/tasks/modalities/texts/texts.ts';
import { folderWith, temporaryFolder, writeFiles } from '../../../test/support/fixtures/temporary-folder.ts';
import { withInferenceContext } from '../inference-context.ts';
import { listInputs } from '../inputs/list-inputs.ts';
import { areClips, entryFields, entryOf } from './named-samples.ts';

it('thaw embed treats its inputs as video clips if there are videos and no images among them', async (context) => {
  const cwd = await folderWith(context, { 'a.mp4': '', 'b.png': '' });
  await withInferenceContext(capturedWorld({ cwd, cacheDirectory: cwd }), async (work) => {
    const given = [['a.mp4', '-'], ['a.mp4', 'b.png'], ['b.png'], ['-']];
    assert.deepEqual(await Promise.all(given.map((names) => areClips(work, names))), [true, false, false, false]);
  });
});

it("embedding IDs for an example dataset are relative to the dataset's folder", async (context) => {
  const cwd = await temporaryFolder(context);
  const example = 'cache/examples/licences-v1';
  await writeFiles(cwd, { [`${example}/licences.csv`]: 'path,family\nmit.txt,MIT\n', [`${example}/mit.txt`]: 'Free.' });
  await withInferenceContext(
    capturedWorld({ cwd, cacheDirectory: path.join(cwd, 'cache'), stdin: 'Piped.' }),
    async (work) => {
      const { files } = await listInputs(work, ['example:licences', '-'], { of: textModality });
      assert.deepEqual(await Promise.all(files.map((file) => entryOf(work, file, textModality))), [
        { id: 'mit.txt', file: `${example}/mit.txt` },
        { id: '-', text: 'Piped.' },
      ]);
      assert.deepEqual(entryFields(work, files, textModality), ['id', 'file', 'text']);
    },
  );
});

it('Ctrl-C stops thaw embed with exit status 130', async () => {
  const world = capturedWorld({ cwd: '/', cacheDirectory: '/' });
  const endings: AbortSignal[] = [];
  const isThrough = await withInferenceContext(world, ({ ending }) => {
    endings.push(ending);
    process.emit('SIGINT', 'SIGINT');
    return new Promise(() => undefined);
  });
  assert.deepEqual([isThrough, endings[0]?.aborted, world.status()], [false, true, 130]);
});

it('the temporary folder for texts extracted from a JSONL file is removed after embedding', async (context) => {
  const cwd = await folderWith(context, { 'my-example:a.jsonl': '{"id": "a", "text": "Listed."}\n' });
  let folder = '';
  await withInferenceContext(capturedWorld({ cwd, cacheDirectory: cwd, stdin: 'Piped.' }), async (work) => {
    folder = work.scratch;
    await areClips(work, ['-']);
    const { files } = await listInputs(work, ['my-example:a.jsonl', '-'], { of: textModality });
    assert.deepEqual(await Promise.all(files.map((file) => entryOf(work, file, textModality))), [
      { id: 'a', text: 'Listed.' },
      { id: '-', text: 'Piped.' },
    ]);
    assert.ok(existsSync(folder));
  });
  assert.ok(!existsSync(folder));
});

it("thaw embed does not store a sample's file path separately if the path is the sample's ID", async (context) => {
  const cwd = await folderWith(context, { 'photos/a.png': '' });
  await withInferenceContext(capturedWorld({ cwd, cacheDirectory: cwd, stdin: 'GIF89a' }), async (work) => {
    const { files } = await listInputs(work, ['photos/a.png', '-'], { of: imageModality });
    const entries = await Promise.all(files.map((file) => entryOf(work, file, imageModality)));
    assert.deepEqual(
      [entries, entryFields(work, files, imageModality)],
      [[{ id: 'photos/a.png' }, { id: '-' }], ['id']],
    );
  });
});
