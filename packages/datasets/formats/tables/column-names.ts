// Common column names. Matching ignores case, spaces and punctuation: "File Name" equals file_name.

import { nameKey } from '@thaw/common/text/same-name.ts';
import type { NamedColumn } from '@thaw/job/resolved-job.ts';

/** Indices of the columns in a row. */
export interface TableColumns {
  /** Column of the file's path, or of the sample itself. */
  readonly path: number;
  readonly hasInlineSamples: boolean;
  /** Column of the second text of a pair; absent for single texts. */
  readonly textPair?: number | undefined;
  /** Column of the label; absent for tasks without labels. */
  readonly label: number | undefined;
  readonly id?: number | undefined;
  readonly split?: number | undefined;
  /** The group column that the job specifies. */
  readonly group?: number | undefined;
  /** The group column that was detected from its name or its values, if the job specifies none. */
  readonly likelyGroup?: number | undefined;
  /** Further detected group columns, each of whose values can span several groups. */
  readonly otherGroups?: readonly number[] | undefined;
  /** Columns of each sample's start and end time; absent if samples are whole files. */
  readonly timeRange?: TimeRangeColumns | undefined;
  /** Warnings for the user, as sentences. */
  readonly warnings: readonly string[];
}

export interface TimeRangeColumns {
  readonly start: number;
  readonly end: number;
  /** False if the times may refer to a longer video from which the files were already trimmed. */
  readonly isCertain: boolean;
}

/** Columns that are recognized individually by name. text-pairs.ts recognizes pairs of text columns. */
export type KnownColumn = Exclude<NamedColumn, 'textPair'> | 'group';

/** Common names of each column, by priority: a line applies only if no column matches an earlier line. */
const names: Readonly<Record<KnownColumn, readonly string[]>> = {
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

export function commonColumnNames(column: KnownColumn): readonly (readonly string[])[] {
  return names[column].map((line) => line.split(' '));
}

/** Column names that identify a group, however few distinct values they have. */
export const groupColumnNames: ReadonlySet<string> = new Set(
  (
    'patient patientid subject subjectid person personid participant participantid speaker speakerid session sessionid ' +
    'recording recordingid match matchid game gameid athlete athleteid player playerid ' +
    'videoid youtubeid ytid sourcevideo originalvideo movie movieid film filmid'
  ).split(' '),
);

/** Names of columns with times that are not in seconds. */
export const nonSecondTimeColumns = /^(start|begin|end|stop)(time)?(frame|ms|msec|millisecond)s?$/;

export function columnKey(name: string): string {
  return nameKey(name)
    .toLowerCase()
    .replace(/[^\p{L}\p{N}]+/gu, '');
}

/** Strips the unit from a time column's name: "start (s)" and start_seconds both become start. */
export function timeKey(name: string): string {
  return columnKey(name).replace(/(in)?(s|secs?|seconds?)$/, '');
}

/** Whether a column is named like a start or end time, in any unit. */
export function isTimeColumn(name: string): boolean {
  return isNamedLike(name, 'start', 'end') || nonSecondTimeColumns.test(columnKey(name));
}

/** Returns the indices of such columns. */
export function timeColumns(header: readonly string[]): number[] {
  return [...header.keys()].filter((index) => isTimeColumn(header[index] as string));
}

/**
 * Whether a column only fills in the label column's templates. Something-Something has classes such as "Lifting
 * [something]", and lists the placeholders and the resulting caption, which it calls label.
 */
export function fillsTemplate(name: string, label: string | undefined): boolean {
  return label === 'template' && (name === 'label' || name === 'placeholders');
}

/** Whether a column has the probe's result in a run's label-review.csv. */
export function isReviewColumn(name: string, header: readonly string[]): boolean {
  const own = ['suggestion', 'margin'];
  return own.includes(name) && own.every((one) => header.includes(one));
}

/** Whether a name is a common one for any of these columns. */
export function isNamedLike(name: string, ...columns: KnownColumn[]): boolean {
  const keyFor = (column: KnownColumn) => (column === 'start' || column === 'end' ? timeKey(name) : columnKey(name));
  return columns.some((column) => commonColumnNames(column).flat().includes(keyFor(column)));
}
