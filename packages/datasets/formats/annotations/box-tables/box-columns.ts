// Identifies the columns of a table of boxes, or the fields of an object in one of its cells, by their names.

import { noGrouping } from '../../../splits/likely-groups.ts';
import { columnKey, commonColumnNames } from '../../tables/column-names.ts';
import type { AnnotationSource } from '../listed-image.ts';

/** The meaning of a box's four numbers: two corners, a corner and the size, or the center and the size. */
export type BoxLayout = 'xyxy' | 'xywh' | 'cxcywh';

export interface BoxColumns extends Readonly<Record<keyof typeof names | 'group', string | undefined>> {
  /** The four columns of a box. */
  readonly coordinates: readonly string[] | undefined;
  /** The layouts that the names allow. */
  readonly layouts: readonly BoxLayout[];
}

/** The names of each column by priority, without case and punctuation. */
const names = {
  path: [...commonColumnNames('path').slice(0, 2).flat(), ...'imgname fname imageid imgid frame name id'.split(' ')],
  label: [
    ...commonColumnNames('label').slice(0, 2).flat(),
    ...'categories categoryname name cls labelid classid categoryid'.split(' '),
  ],
  split: ['split', 'subset', 'set', 'partition'],
  /** A cell that contains one box or several. */
  nested:
    'bboxxyxy bboxxywh bboxcxcywh bbox bboxes box boxes bndbox boundingbox boundingboxes boxesstring objects annotations'.split(
      ' ',
    ),
  width: ['imagewidth', 'imgwidth', 'width'],
  height: ['imageheight', 'imgheight', 'height'],
  ignored: ['iscrowd', 'isgroupof', 'difficult', 'ignore'],
};

const corners = [
  'xmin ymin xmax ymax',
  'minx miny maxx maxy',
  'x0 y0 x1 y1',
  'x1 y1 x2 y2',
  'left top right bottom',
  'xtl ytl xbr ybr',
];
const withSize = (...origins: string[]): string[] => origins.flatMap((one) => [`${one} w h`, `${one} width height`]);
const coordinateNames: readonly (readonly [readonly string[], readonly BoxLayout[]])[] = [
  [corners, ['xyxy']],
  [withSize('xcenter ycenter', 'centerx centery', 'cx cy', 'xc yc'), ['cxcywh']],
  [withSize('xmin ymin', 'left top', 'x0 y0', 'x1 y1'), ['xywh']],
  [withSize('x y'), ['xywh', 'cxcywh']],
];
const allLayouts: readonly BoxLayout[] = ['xyxy', 'xywh', 'cxcywh'];

/** `isNested` is true for an object in a cell, which describes boxes but no image. */
export function boxColumns(
  header: readonly string[],
  { columns, group }: Pick<AnnotationSource, 'columns' | 'group'>,
  isNested = false,
): BoxColumns {
  const free = new Map(header.map((name) => [columnKey(name), name]));
  const found = coordinatesIn(free);
  for (const name of found?.coordinates ?? []) free.delete(columnKey(name));
  const take = (keys: readonly string[], named?: string): string | undefined => {
    const key = named === undefined ? keys.find((one) => free.has(one)) : columnKey(named);
    if (key === undefined) return undefined;
    const name = free.get(key);
    free.delete(key);
    return name;
  };
  const ofImage: typeof take = isNested ? () => undefined : take;
  const nested = found ? undefined : take(names.nested);
  const stated = allLayouts.find((layout) => columnKey(nested ?? '').endsWith(layout));
  return {
    coordinates: found?.coordinates,
    layouts: found?.layouts ?? (stated ? [stated] : allLayouts),
    nested,
    path: ofImage(names.path, columns?.path),
    label: take(names.label, columns?.label),
    split: ofImage(names.split, columns?.split),
    width: ofImage(names.width),
    height: ofImage(names.height),
    ignored: take(names.ignored),
    group: group === noGrouping ? undefined : header.find((name) => columnKey(name) === columnKey(group ?? 'group')),
  };
}

function coordinatesIn(byKey: ReadonlyMap<string, string>): Pick<BoxColumns, 'coordinates' | 'layouts'> | undefined {
  for (const [sets, layouts] of coordinateNames)
    for (const set of sets) {
      const coordinates = set
        .split(' ')
        .flatMap((key) => byKey.get(`bbox${key}`) ?? byKey.get(`box${key}`) ?? byKey.get(key) ?? []);
      if (coordinates.length === 4) return { coordinates, layouts };
    }
  return undefined;
}
