// Reads Label Studio timelines, exported as JSON or JSON-MIN: `TimelineLabels` on a video (in frames) and `Labels` on
// its audio track (in seconds).

import path from 'node:path';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { plural } from '@thaw/common/text/number-text.ts';
import { type Fields, isFields } from '@thaw/common/text/parsed-fields.ts';
import { isSampleFile } from '../data-path.ts';
import { accountForTask, taskFields } from '../label-studio/account-task.ts';
import {
  agreedRecords,
  agreedResults,
  agreedValues,
  submittedResults,
  valueIn,
} from '../label-studio/agreed-results.ts';
import { jsonFileNames, objectsOf } from '../records/json-objects.ts';
import { textOf } from '../records/read-text.ts';
import { tieError } from '../shared/votes.ts';
import type { ListedSegment, ListedVideo, SegmentSource } from './listed-video.ts';
import { segmentFormat } from './segment-format.ts';

/** The frame rate that Label Studio assumes if the <Video> tag has no `frameRate`. */
const defaultFps = 24;
/** Task data keys that may contain the frame rate, as referenced by `frameRate="$fps"`. */
const rateNames = ['fps', 'frameRate', 'framerate', 'frame_rate'];

export const labelStudio = segmentFormat(
  'a Label Studio timeline export',
  async (source) => {
    const { file, of } = source;
    if (!jsonFileNames.test(file)) return null;
    const text = await textOf(file, source);
    if (!/"(annotations|timelinelabels|labels)"/.test(text)) return null;
    const videos: ListedVideo[] = [];
    let [unlabeled, areTasks, areLabels, usesDefaultFps] = [0, false, false, false];
    const tasks = [...objectsOf(text, file, source)];
    const ties: (typeof tasks)[number][] = [];
    for (const task of agreedRecords(tasks, (tied) => ties.push(tied))) {
      const { object, line, position } = task;
      areTasks ||= Array.isArray(object.annotations) && isFields(object.data);
      const values = valuesIn(object);
      if (values === null) {
        unlabeled += 1;
        continue;
      }
      const data = isFields(object.data) ? object.data : object;
      const name = videoIn(data, of);
      if (name === null) return null;
      const rate = rateNames.map((one) => Number(data[one])).find((one) => one > 0);
      const timeline = { rate: rate ?? defaultFps, position: `${path.basename(file)}:${position ?? line}` };
      const isSegment = (value: Fields): boolean => segmentsIn(value, timeline).length > 0;
      areLabels ||= values.some(isSegment);
      const results = agreedResults(object, (result) => isSegment(valueIn(result)));
      const agreed = results ? agreedValues(results) : values;
      usesDefaultFps ||= rate === undefined && values.some(({ ranges }) => Array.isArray(ranges));
      if (agreed) videos.push({ name, line, segments: agreed.flatMap((value) => segmentsIn(value, timeline)) });
      else ties.push(task);
    }
    if (areTasks && !areLabels) {
      const found = `${plural(videos.length + unlabeled, 'Label Studio task')} but no action segment`;
      const expected = 'expected TimelineLabels regions on a video, or Labels regions on its audio';
      throw new ThawError('DataInvalid', `${file}: found ${found}; ${expected}`);
    }
    if (!areLabels && !ties.some(({ object }) => hasTimeline(object))) return null;
    for (const { line, position = line } of ties)
      source.ledger.rejectRow({ file, line: position }, tieError(`${file}:${position}`));
    for (const { object, line, position } of tasks) accountForVideo(object, `${file}:${position ?? line}`, source);
    source.ledger.describe({ labels: 'the annotations of each task' });
    return { videos, misplaced: [], warnings: usesDefaultFps ? [defaultFpsWarning] : [] };
  },
  hasTimeline,
);

const defaultFpsWarning =
  `assuming Label Studio's default of ${defaultFps} fps; if the <Video> tag sets ` +
  'another frameRate, add it as "fps" to the data of each task';

const regionFields = {
  parent: 'value',
  used: ['ranges', 'timelinelabels', 'labels', 'start', 'end'],
  metadata: ['channel', 'original_length'],
};

function accountForVideo(task: Fields, location: string, { ledger, of }: SegmentSource): void {
  const values = valuesIn(task);
  if (values === null) {
    ledger.skip({ kind: 'row', name: 'unannotated', location });
    return;
  }
  const data = isFields(task.data) ? task.data : task;
  const video = videoIn(data, of);
  const isRead = (value: unknown) =>
    videoIn({ value }, of) === video || (data === task && Array.isArray(value) && value.some(isFields));
  const used = [...rateNames, ...Object.keys(data).filter((key) => isRead(data[key]))];
  if (data === task) ledger.useFields(task, { ...taskFields, used }, location);
  else {
    accountForTask(task, () => true, { ledger, location });
    ledger.useFields(data, { parent: 'data', used }, location);
  }
  for (const value of values) {
    if (segmentsIn(value, { rate: defaultFps, position: location }).length > 0)
      ledger.useFields(value, regionFields, location);
    else ledger.skip({ kind: 'annotation', name: 'non-segment', value, location });
  }
}

/** Whether the first task of an export has timeline labels. */
function hasTimeline(task: Fields): boolean {
  return (valuesIn(task) ?? []).some((value) => Array.isArray(value.ranges) && Array.isArray(value.timelinelabels));
}

/** Returns the values of all annotators; null if it is unannotated. JSON-MIN stores them next to the data fields. */
function valuesIn(task: Fields): Fields[] | null {
  const { annotations } = task;
  if (!Array.isArray(annotations)) return Object.values(task).filter(Array.isArray).flat().filter(isFields);
  const submitted = submittedResults(task);
  return submitted.length === 0 ? null : submitted.flat().flatMap(({ value }) => (isFields(value) ? [value] : []));
}

interface Timeline {
  /** Frames per second. */
  readonly rate: number;
  /** The task's location in the export, for messages. */
  readonly position: string;
}

function segmentsIn(value: Fields, { rate, position }: Timeline): ListedSegment[] {
  const { ranges, timelinelabels, labels = timelinelabels, start, end } = value;
  const names = (Array.isArray(labels) ? labels : []).filter((one) => typeof one === 'string');
  const isTime = typeof start === 'number' && typeof end === 'number';
  // Frame numbers start at 1, and ranges are inclusive.
  const spans = Array.isArray(ranges)
    ? ranges.filter(isFields).map((one) => [(Number(one.start) - 1) / rate, Number(one.end) / rate] as const)
    : isTime
      ? [[start, end] as const]
      : [];
  const where = Array.isArray(ranges) ? `${position} (${rate} fps)` : position;
  return names.flatMap((name) => spans.map(([start, end]) => ({ name, start, end, location: where })));
}

/** Returns the path of the task's video, stripped of URL query parts; null if there is none. */
function videoIn(data: Fields, of: SegmentSource['of']): string | null {
  for (const value of Object.values(data)) {
    if (typeof value !== 'string') continue;
    const name = value.replace(/^.*\?d=/, '').replace(/[?#].*$/, '');
    if (isSampleFile(of, name)) return name;
  }
  return null;
}
