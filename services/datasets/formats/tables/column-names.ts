// The names that people give the columns of a list. Letter case, spaces and punctuation do not count: "File Name" is
// file_name.

import type { NamedColumn } from '@thaw/common/job/resolved-job.ts';
import { nameKey } from '@thaw/common/text/same-name.ts';

/** Indices of the columns in a row. */
export interface ListColumns {
  /** Column of the file's path, or of the sample itself. */
  readonly path: number;
  readonly holdsSamples: boolean;
  /** Column of a second text, which is judged together with the sample; absent where texts come alone. */
  readonly textPair?: number | undefined;
  /** Column of the label; absent where nothing is learned of labels. */
  readonly label: number | undefined;
  readonly id?: number | undefined;
  readonly split?: number | undefined;
  /** Column of the group, as the job names it. */
  readonly group?: number | undefined;
  /** Column with a usual name for groups, where the job names none. */
  readonly likelyGroup?: number | undefined;
  readonly stretch?: StretchColumns | undefined;
  /** Warnings for the user, as sentences. */
  readonly warnings: readonly string[];
}

export interface StretchColumns {
  readonly start: number;
  readonly end: number;
  /** False when these may be times in a longer video that the files were cut out of. */
  readonly isCertain: boolean;
}

/** Columns that have usual names of their own. Those of two texts are known together, by text-pairs.ts. */
export type UsualColumn = Exclude<NamedColumn, 'textPair'> | 'group';

/**
 * Usual names of each column, the most usual first: a later line counts only where no column has a name of an earlier
 * one.
 */
const names: Readonly<Record<UsualColumn, readonly string[]>> = {
  path: [
    'path',
    'file files filename filepath filepaths relativepath relpath image images img imagefile imagename imagepath imgpath picture ' +
      'photo video videos videofile videoname videopath clip clipname clippath',
    'url link uri',
  ],
  text: [
    'text',
    'texts content contents body sentence sentences review reviewtext document article message comment tweet utterance',
    'question title headline description',
  ],
  label: [
    'label',
    'labels labelname class classes classname classlabel category target tag action activity',
    'labelid labelindex classid classindex categoryid targetid y',
    'sentiment intent topic emotion genre language stars rating',
    'goldlabel isduplicate score similarity',
  ],
  split: ['split', 'subset set partition usage phase fold'],
  // Times are listed without their unit; see timeKey().
  start: ['start', 'starttime timestart tstart starttimestamp begin begintime segmentstart clipstart'],
  end: ['end', 'endtime timeend tend endtimestamp stop stoptime stoptimestamp segmentend clipend'],
  group: ['group', 'groups groupid groupname'],
};

export function usualNames(column: UsualColumn): readonly (readonly string[])[] {
  return names[column].map((line) => line.split(' '));
}

/** Columns that say what samples have in common, however few values they have. */
export const commonThings: ReadonlySet<string> = new Set(
  (
    'patient patientid subject subjectid person personid participant participantid speaker speakerid session sessionid ' +
    'recording recordingid match matchid game gameid athlete athleteid player playerid ' +
    'videoid youtubeid ytid sourcevideo originalvideo movie movieid film filmid'
  ).split(' '),
);

/** Names of columns with times that are not in seconds. */
export const otherTimes = /^(start|begin|end|stop)(time)?(frame|ms|msec|millisecond)s?$/;

export function columnKey(name: string): string {
  return nameKey(name)
    .toLowerCase()
    .replace(/[^\p{L}\p{N}]+/gu, '');
}

/** The name of a column of times without its unit: "start (s)" and start_seconds both become start. */
export function timeKey(name: string): string {
  return columnKey(name).replace(/(in)?(s|secs?|seconds?)$/, '');
}
