import assert from 'node:assert/strict';
import { test } from 'node:test';
import { expectedTime, secondsFrom, unitProblem } from './times.ts';

test('times are parsed in the notations of spreadsheets, subtitles, pandas and ISO 8601', () => {
  const notations = ['62.5', ' 62,5', '1:02,5', '01:02.500', '00:01:02,500', '0 days 00:01:02.500000', '62.5s'];
  for (const text of [...notations, '62,5 s', '1m2.5s', '1 min 2.5 sec', 'PT1M2.5S', '62500ms'])
    assert.equal(secondsFrom(text), 62.5, text);
  const others = { '59:59': 3599, '125:07.25': 7507.25, '2:01:03': 7263, '1 day, 0:00:01': 86401, '1h': 3600 };
  for (const [text, seconds] of Object.entries(others)) assert.equal(secondsFrom(text), seconds, text);
});

test('malformed times such as 1:60, and dates, are not parsed as video times', () => {
  for (const text of ['', ' ', '1:60', '1:2', '0:60:00', '1,2,3', '1:02 min', 'PT', 's', '00:00:01:12', '2024-01-05'])
    assert.equal(secondsFrom(text), Number.NaN, text);
});

test('the error for a timecode such as 00:00:01:12 explains that converting it needs a frame rate', () => {
  for (const text of ['00:00:01:12', '00:00:01;12']) assert.match(expectedTime('0', text), /timecode .* frame rate/);
  assert.doesNotMatch(expectedTime('soon'), /timecode/);
});

test('times that exceed the video duration are diagnosed as frame numbers or milliseconds', () => {
  const found = (...ranges: [number, number][]) => {
    const segments = ranges.map(([start, end]) => ({ start, end, location: 'list.csv:2' }));
    const problem = unitProblem([{ id: 'a.mp4', seconds: 20, segments }]);
    return problem && [problem.unit, problem.isFatal];
  };
  assert.equal(found([1, 4], [6, 20.9], [30, 40]), null);
  assert.deepEqual(found([1, 100], [151, 250], [301, 400]), ['frames', true]);
  assert.deepEqual(found([1, 480]), ['frames', false]);
  assert.deepEqual(found([1500, 4000]), ['milliseconds', true]);
  assert.deepEqual(found([130, 150]), [undefined, true], 'the file was trimmed to this range');
});
