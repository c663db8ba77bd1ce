// The page of `thaw serve` in a real browser. The model's label is the size of the file, so a row shows whose answer it has.

import assert from 'node:assert/strict';
import { EventEmitter, once } from 'node:events';
import { copyFile, mkdir, stat, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { after, describe, it } from 'node:test';
import { startModelServer } from '@thaw/inference/serving/model-server.ts';
import { predictRoute } from '@thaw/inference/serving/predict-route.ts';
import type { PredictionQueue } from '@thaw/inference/serving/prediction-queue.ts';
import { repositoryRoot } from '../../packages/setup/locations.mjs';
import { chromiumFile, type Page, withPage } from '../support/chromium.ts';
import { temporaryFolder } from '../support/fixtures/temporary-folder.ts';

const browser = chromiumFile();
const folder = await temporaryFolder({ after });
const gate = new EventEmitter();

const queue: PredictionQueue = {
  async submit([one]) {
    const { bytes } = one && 'bytes' in one ? one : assert.fail();
    const text = Buffer.from(bytes).toString();
    if (text === 'slow') await Promise.all([once(gate, 'answer'), gate.emit('asked')]);
    return [text === 'broken' ? { error: 'cannot be decoded: vipspng: read error' } : { label: `size${bytes.length}` }];
  },
  waiting: () => 0,
  unhealthy: () => null,
  close: async () => undefined,
};

async function onPage(task: 'imageClassification' | 'textClassification', work: (page: Page) => Promise<void>) {
  const route = predictRoute({ task, queue, bodyBytesMax: 2 ** 20 });
  const server = await startModelServer({ result: { name: 'digits', task }, route, listen: '127.0.0.1:0' });
  await withPage(browser as string, `http://${server.address}/`, work).finally(() => server.close());
}

async function written(name: string, contents: string): Promise<string> {
  const file = path.join(folder, name);
  await mkdir(path.dirname(file), { recursive: true });
  await writeFile(file, contents);
  return file;
}

/** Waits for this many rows with all but `waiting` answered, and returns each row's name and visible answer. */
async function rowsOf(page: Page, count: number, waiting = 0): Promise<string[][]> {
  const rows = `[...document.querySelectorAll('li')].map((row) => [row.firstChild, row.lastChild].map((part) => part.innerText.replace(/\\s+/g, ' ')))`;
  await page.until(
    `${rows}.length === ${count} && ${rows}.filter((row) => row[1] === 'Waiting…').length === ${waiting}`,
  );
  return page.evaluate(rows);
}

describe('the upload page', { skip: !browser }, () => {
  it('shows a name, a preview and an answer for each dropped file, and for those in a folder', () =>
    onPage('imageClassification', async (page) => {
      const image = path.join(folder, '<b>seven.png');
      await copyFile(path.join(repositoryRoot, 'examples/pictures/seven.png'), image);
      await Promise.all(['set/10.png', 'set/2.png', 'set/in/a.png', 'set/.DS_Store'].map((one) => written(one, one)));
      await page.drop([image, await written('b.png', 'bb'), path.join(folder, 'set')]);
      assert.deepEqual(await rowsOf(page, 5), [
        ['<b>seven.png', `label size${(await stat(image)).size}`],
        ['b.png', 'label size2'],
        ['set/2.png', 'label size9'],
        ['set/10.png', 'label size10'],
        ['set/in/a.png', 'label size12'],
      ]);
      assert.equal(await page.evaluate(`document.querySelectorAll('li:first-child canvas').length`), 1);
      assert.deepEqual(page.complaints, []);
    }));

  it('keeps a late answer with its own file, and no chosen name in the form', () =>
    onPage('imageClassification', async (page) => {
      await Promise.all([once(gate, 'asked'), page.choose([await written('seven.png', 'slow')])]);
      await page.drop([await written('five.png', 'quick')]);
      const five = ['five.png', 'label size5'];
      assert.deepEqual(await rowsOf(page, 2, 1), [five, ['seven.png', 'Waiting…']]);
      gate.emit('answer');
      assert.deepEqual(await rowsOf(page, 2), [five, ['seven.png', 'label size4']]);
      assert.equal(await page.evaluate(`document.getElementById('file').files.length`), 0);
    }));

  it('shows errors as alerts in plain words, which fit a phone', () =>
    onPage('imageClassification', async (page) => {
      await page.show({ width: 390, height: 800 });
      await mkdir(path.join(folder, 'empty'));
      await page.drop([path.join(folder, 'empty')]);
      await page.drop([await written('cut.png', 'broken'), await written('huge.png', 'a'.repeat(2 ** 21))]);
      const answers = (await rowsOf(page, 3)).map(([, answer]) => answer).join('\n');
      assert.match(answers, /^No prediction\. .*damaged.*\nNo prediction\. .*limit.*\nNo prediction\. .*folder/);
      assert.doesNotMatch(answers, /vipspng|bytes|not responding/);
      const found = `[document.querySelectorAll('[role=alert]').length, document.documentElement.scrollWidth]`;
      assert.deepEqual(await page.evaluate(found), [3, 390]);
    }));

  it('answers typed and dropped texts', () =>
    onPage('textClassification', async (page) => {
      await page.evaluate(`document.getElementById('text').value = 'It rains.'; document.forms[0].requestSubmit()`);
      await page.drop([await written('one.txt', 'a'), await written('two.txt', 'ab')]);
      assert.deepEqual(await rowsOf(page, 3), [
        ['one.txt', 'label size1'],
        ['two.txt', 'label size2'],
        ['It rains.', 'label size9'],
      ]);
    }));
});
