import assert from 'node:assert/strict';
import { it } from 'node:test';
import { segmentsPage, segmentsStyle } from './segments-page.ts';

const video = (name: string, path: string | null = name) => ({ name, path, seconds: 5 });
const jump = (start: number, end: number) => ({ class: 'jump', score: 0.5, start, end });
const all = (page: string, pattern: RegExp) => [...page.matchAll(pattern)].map(([, found]) => found);

it('the action detection page lists videos without any actions separately from the other videos', () => {
  const page = segmentsPage('sports', [
    { video: video('a.mp4'), moments: [] },
    { video: video('b.mp4'), moments: [jump(1, 2), jump(3, 9)] },
    { video: video('c.mp4'), moments: [], truths: [jump(1, 2)] },
  ]);
  assert.match(page, />2 action segments in 3 videos</);
  assert.deepEqual(all(page, /<li><a href="(#video-.*?)<\/li>/g), ['#video-1">b.mp4</a> 2', '#video-2">c.mp4</a> 0']);
  assert.deepEqual(all(page, /<section id="video-\d" (class=".*?" data-seconds="\d+")/g), [
    'class="watched" data-seconds="9"',
    'class="watched checked" data-seconds="5"',
  ]);
  assert.match(page, /No actions[^<]*<\/p><details><summary>Ground truth/);
  assert.match(page, /without detections<\/h2><ul><li>a\.mp4<\/li><\/ul>/);
});

it('the action segments page sorts segments by start time, then by end time', () => {
  const page = segmentsPage('sports', [{ video: video('a.mp4'), moments: [jump(3, 4), jump(1, 5), jump(1, 2)] }]);
  assert.deepEqual(all(page, /<td class="number" data-value="(\d)">0:/g), ['2', '5', '4']);
  assert.doesNotMatch(page, /<nav|id="empty"|No actions|<summary>/);
});

it('the segments page asks for the video file if the video was read from stdin', () => {
  const page = (path: string | null) => segmentsPage('sports', [{ video: video('-', path), moments: [jump(1, 2)] }]);
  assert.match(page(null), /preload="none" aria-label="-".*class="unplayed"><p>[^<]*stdin/s);
  assert.match(page('a.mp4'), / src="a\.mp4".*class="unplayed" hidden>/s);
});

it('the segments page has a timeline track per class, a sortable table and a video player', () => {
  const moments = [
    { ...jump(1, 2), class: 'lap 10' },
    { ...jump(3, 5.6), class: 'lap 9' },
  ];
  const page = segmentsPage('sports', [{ video: video('a b.mp4', 'in/#1.mp4'), moments }]);
  assert.deepEqual(all(page, /<b title="(.*?)"/g), ['lap 9', 'lap 10']);
  assert.deepEqual(all(page, /class="lane (.*?)"/g), ['stripe-1', 'stripe-2']);
  assert.deepEqual(all(page, /class="word" data-value="(\d)"/g), ['1', '0']);
  assert.deepEqual(all(page, /scope="col" class="number">(\w+)/g), ['Start', 'End', 'Score']);
  assert.match(
    page,
    / src="in\/%231\.mp4".*cannot play <code>in\/#1\.mp4.*aria-valuemax="6".*<table class="sortable">/s,
  );
  assert.ok(page.includes('ffmpeg -i &#39;a b.mp4&#39; -pix_fmt yuv420p &#39;a b.h264.mp4&#39;'));
  assert.ok(page.includes(segmentsStyle) && page.includes('; media-src &#39;self&#39; file: blob:"'));
});
