// The action segment page of `thaw predict --draw`, opened from disk in a real browser. It can play a two-second
// segment of a one-hour video, and escapes names.

import assert from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import path from 'node:path';
import { after, before, describe, it } from 'node:test';
import { writeSegments } from '@thaw/inference/prediction/prediction-view.ts';
import { chromiumFile, type Page, withPage } from '../support/chromium.ts';
import { writeVideo } from '../support/fixtures/small-video.ts';
import { temporaryFolder } from '../support/fixtures/temporary-folder.ts';

const browser = chromiumFile();
const hostile = '<img src=x onerror=alert(1)>';
/** The two-second segment starts at 0:47:12. */
const moments = [
  { class: 'serve', score: 0.9, start: 60, end: 75 },
  { class: hostile, score: 0.8, start: 2832, end: 2834 },
  { class: 'serve', score: 0.4, start: 2833, end: 2840 },
  { class: 'serve', score: 0.7, start: 3000, end: 3010 },
];

describe('the action segment page', { skip: browser ? false : 'no chromium on PATH', timeout: 300_000 }, () => {
  let file = '';
  const endings: (() => Promise<void>)[] = [];

  before(async () => {
    const folder = await temporaryFolder({ after: (ending) => endings.push(ending) });
    const match = await writeVideo(folder, { name: 'match #1.mp4', rate: '1/10', seconds: 3600 });
    const torn = path.join(folder, 'torn.avi');
    await writeFile(torn, 'no video');
    const videos = [
      { name: 'match #1.mp4', file: match, moments },
      { name: 'torn.avi', file: torn, moments },
    ];
    file = await writeSegments(path.join(folder, 'found'), videos, { name: hostile, task: 'videoClassification' });
  });
  after(async () => {
    for (const end of endings) await end();
  });

  const opened = (work: (page: Page) => Promise<void>): Promise<void> => withPage(browser as string, file, work);
  /** Waits until the first video plays at a time, give or take a few seconds of playing. */
  const playsAt = async (page: Page, seconds: number): Promise<void> => {
    const find = `(({ currentTime, paused, readyState }) => [currentTime, !paused && readyState > 1])(document.querySelector('video'))`;
    let [time, isPlaying] = [0, false];
    for (let tries = 0; tries < 400 && !(isPlaying && time >= seconds && time < seconds + 20); tries++) {
      [time, isPlaying] = await page.evaluate<[number, boolean]>(find);
      await new Promise((resolve) => setTimeout(resolve, 50));
    }
    assert.ok(isPlaying && time >= seconds && time < seconds + 20, `at ${time}, ${isPlaying ? 'playing' : 'paused'}`);
  };
  const press = (page: Page, key: string): Promise<unknown> =>
    page.evaluate(`document.dispatchEvent(new KeyboardEvent('keydown', { key: '${key}' }))`);

  it('seeks the video on a timeline click or a next-segment key press', async () => {
    await opened(async (page) => {
      await page.show({ width: 1280, height: 900 });
      const clickAt = (x: string): Promise<unknown> =>
        page.evaluate(`(() => {
          const lane = document.querySelector('.lane');
          const { left, width, top } = lane.getBoundingClientRect();
          lane.dispatchEvent(new MouseEvent('click', { clientX: left + width * (${x}), clientY: top + 9, bubbles: true }));
        })()`);
      await clickAt('(2832 / 3600) - 3 / width');
      await playsAt(page, 2832);
      await clickAt('0.25');
      await playsAt(page, 900);
      await press(page, 'n');
      await playsAt(page, 2832);
      await press(page, 'n');
      assert.match(await page.evaluate<string>(`document.querySelector('[aria-current]').textContent`), /^47:13\.0/);
      await press(page, 'n');
      await playsAt(page, 3000);
      // The first lane is empty above the middle of another lane's segment, so the click seeks to that time.
      await clickAt('67 / 3600');
      assert.match(await page.evaluate<string>(`document.querySelector('[aria-current]').textContent`), /^50:00\.0/);
      await playsAt(page, 64);
      assert.deepEqual(page.complaints, []);
    });
  });

  it('zooms in until a 2 s segment of a 1 h video is wide enough to tap', async () => {
    await opened(async (page) => {
      await page.show({ width: 390, height: 800 });
      const shown = await page.evaluate(`(() => {
        const lowest = document.querySelector('[name=score]');
        lowest.value = 0.75;
        lowest.dispatchEvent(new Event('input'));
        return [...document.querySelector('.listed tbody').rows].map((row) => !row.hidden);
      })()`);
      assert.deepEqual(shown, [true, true, false, false]);
      const width = `document.querySelector('.lane .found').getBoundingClientRect().width`;
      assert.ok((await page.evaluate<number>(width)) >= 4);
      for (let i = 0; i < 9; i++) await press(page, '+');
      assert.ok((await page.evaluate<number>(width)) > 24);
      assert.ok((await page.evaluate<number>('document.documentElement.scrollWidth')) <= 390);
    });
  });

  it('shows an ffmpeg conversion command for a video that the browser cannot play', async () => {
    await opened(async (page) => {
      const texts = `['h1', '.track b[title]', '.listed td.word'].map((name) => document.querySelector(name).textContent)`;
      assert.deepEqual(await page.evaluate(texts), [hostile, hostile, 'serve']);
      assert.equal(await page.evaluate('document.images.length'), 0);
      const help = `document.querySelectorAll('.unplayed')[1]`;
      await page.evaluate(`document.querySelectorAll('video')[1].scrollIntoView({ behavior: 'instant' })`);
      while (await page.evaluate(`${help}.hidden`)) await new Promise((resolve) => setTimeout(resolve, 50));
      assert.match(await page.evaluate<string>(`${help}.textContent`), /ffmpeg -i torn\.avi .* torn\.h264\.mp4/);
      await page.evaluate(`document.querySelectorAll('.listed')[1].querySelectorAll('tbody tr')[3].click()`);
      // The file has no duration, so the timeline ends with the last segment.
      const head = await page.evaluate<string>(`document.querySelectorAll('.head')[1].style.left`);
      assert.ok(Math.abs(Number.parseFloat(head) - 100 * (3000 / 3010)) < 0.01, head);
    });
  });
});
