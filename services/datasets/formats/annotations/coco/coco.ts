// Reads COCO's JSON: `images`, `annotations` and `categories`, which refer to each other by id. Every listed picture
// counts, even without annotations, which makes it background. Annotations are kept as bytes until their picture is
// read, because there may be millions.

import path from 'node:path';
import type { SplitName } from '@thaw/common/data/manifest.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import type { SampleSize } from '@thaw/common/modalities/placement.ts';
import { plural } from '@thaw/common/text/number-text.ts';
import { z } from 'zod';
import { FileFinder, type SearchedPlaces } from '../../find-file.ts';
import type { Listed, ListedObject, ListedPicture, ListedPictures, ListedSkeleton } from '../listed-picture.ts';
import { parsedBy } from '../parse-labels.ts';
import { groupOf } from '../picture-list.ts';
import { placed, scaled } from '../place-objects.ts';
import { objectOf } from './coco-object.ts';
import { skeletonFields, skeletonOfCategory } from './coco-points.ts';
import type { JsonPieces } from './json-pieces.ts';
import { idIn, parseWithId } from './whole-ids.ts';

export interface CocoList extends SearchedPlaces {
  readonly file: string;
  readonly json: JsonPieces;
  readonly set?: SplitName | undefined;
  /** Whether labels are read as the last release read them. */
  readonly isAsBefore: boolean;
  readonly wantsPoints?: boolean;
}

const idSchema = z.union([z.number(), z.string()]);
const imageSchema = z
  .object({
    id: idSchema,
    file_name: z.string().nullish(),
    coco_url: z.string().nullish(),
    width: z.number().nullish(),
    height: z.number().nullish(),
  })
  .refine((image) => image.file_name ?? image.coco_url, 'expected a file_name');
const categorySchema = z.object({
  id: idSchema,
  name: z.union([z.string(), z.number()]).transform(String),
  supercategory: z.unknown().optional(),
  ...skeletonFields,
});

/** Reads lists of COCO. `root`: ids of pictures are paths below it. Throws SourceNotFound or DataInvalid. */
export function readCoco(lists: readonly CocoList[], root: string): ListedPictures {
  const missing: string[] = [];
  const indices: CocoIndex[] = [];
  const pictures = new Map<string, ListedPicture>();
  for (const list of lists) {
    const index = indexOf(list);
    indices.push(index);
    for (const picture of picturesOf(list, { index, root, missing })) {
      const other = pictures.get(picture.file);
      pictures.set(picture.file, other ? joined(other, picture) : picture);
    }
  }
  const strays = indices.flatMap((index) => index.strays);
  const names = indices.flatMap(({ classes }) => [...classes.values()]);
  const [stray] = strays;
  const warnings =
    stray === undefined
      ? []
      : [`${plural(strays.length, 'annotation')} left out, of pictures that are not listed, such as ${stray}`];
  const whyEmpty =
    'expected annotations: those of a brush are in "Brush labels to COCO" of Label Studio, and not in "COCO"';
  const skeletons = indices.flatMap((index) => [...index.skeletons.values()]);
  return { names, pictures: [...pictures.values()], missing, warnings, whyEmpty, skeletons };
}

type Span = readonly [start: number, end: number];

interface CocoIndex {
  readonly images: readonly z.infer<typeof imageSchema>[];
  /** Names of classes by id. */
  readonly classes: ReadonlyMap<string, string>;
  /** The points of those classes that have some, by id. */
  readonly skeletons: ReadonlyMap<string, ListedSkeleton>;
  /** Places of a picture's annotations in the file, by the picture's id: start and end in turn. */
  readonly annotations: ReadonlyMap<string, readonly number[]>;
  /** Annotations whose picture is not listed. */
  readonly strays: readonly string[];
  readonly isOfLabelStudio: boolean;
}

function indexOf({ file, json, isAsBefore }: CocoList): CocoIndex {
  const fields = json.fields();
  const elements = <T>(key: string, schema: z.ZodType<T>): T[] => {
    const found: T[] = [];
    json.eachElement(listIn(fields, key, file)[0], (start, end) => {
      const what = `${key}.${found.length}`;
      const value = parseWithId(json, start, end, { key: 'id', what, isAsBefore });
      found.push(parsedBy(schema, value, () => `${file}: ${what}`));
    });
    return found;
  };
  const images = elements('images', imageSchema);
  const annotations = new Map<string, number[]>();
  for (const { id, file_name: name } of images) {
    if (annotations.has(String(id))) {
      const found = `found the id ${id} twice, the second time for ${name}`;
      throw new ThawError('DataInvalid', `${file}: images: ${found}; expected an id of its own for each picture`);
    }
    annotations.set(String(id), []);
  }
  const used = new Set<string>();
  const strays: string[] = [];
  json.eachElement(listIn(fields, 'annotations', file)[0], (start, end) => {
    const { picture, category } = referencesIn(json, start);
    used.add(category);
    const places = annotations.get(picture);
    if (places) places.push(start, end);
    else strays.push(`one of image_id ${picture} in ${file}`);
  });
  const [start, end] = fields.get('info') ?? [0, 0];
  const isOfLabelStudio = /"contributor":\s*"Label Studio"/.test(json.slice(start, end));
  const categories = elements('categories', categorySchema);
  const skeletons = new Map<string, ListedSkeleton>();
  for (const category of categories.filter(({ id }) => used.has(String(id)))) {
    const skeleton = skeletonOfCategory(category, `${file}: category "${category.name}"`);
    if (skeleton) skeletons.set(String(category.id), skeleton);
  }
  return { images, annotations, strays, classes: classesOf(categories, used), skeletons, isOfLabelStudio };
}

function listIn(fields: ReadonlyMap<string, Span>, key: string, file: string): Span {
  const found = fields.get(key);
  if (found) return found;
  const keys = [...fields.keys()].slice(0, 10).join(', ');
  const expected = `expected a list "${key}": other tools and formats export as COCO too`;
  throw new ThawError('DataInvalid', `${file}: found ${keys || 'no object with keys'}; ${expected}`);
}

/** The ids of an annotation's picture and category; all other fields are skipped. */
function referencesIn(json: JsonPieces, at: number): { readonly picture: string; readonly category: string } {
  let [picture, category] = ['', ''];
  json.eachField(at, (key, keyEnd, start, end) => {
    const length = keyEnd - key - 2;
    if (length === 8 && json.slice(key, keyEnd) === '"image_id"') picture = idIn(json, start, end);
    if (length === 11 && json.slice(key, keyEnd) === '"category_id"') category = idIn(json, start, end);
  });
  return { picture, category };
}

/**
 * Names of classes by id. Roboflow lists the project's name first, as the parent of all classes; it is left out,
 * because nothing belongs to it.
 */
function classesOf(
  categories: readonly z.infer<typeof categorySchema>[],
  used: ReadonlySet<string>,
): ReadonlyMap<string, string> {
  const parents = new Set(categories.map(({ supercategory }) => supercategory));
  const classes = categories.filter(({ id, name }) => used.has(String(id)) || !parents.has(name));
  return new Map(classes.map(({ id, name }) => [String(id), name]));
}

interface Around {
  readonly index: CocoIndex;
  readonly root: string;
  readonly missing: string[];
}

function* picturesOf(list: CocoList, { index, root, missing }: Around): Generator<ListedPicture> {
  const { file: place, json, set, isAsBefore } = list;
  const finder = new FileFinder(list);
  const counts = Array.from(index.skeletons, ([id, { count }]) => [id, count] as const);
  const pointCounts = list.wantsPoints ? new Map(counts) : undefined;
  for (const image of index.images) {
    const { id, width, height } = image;
    const name = image.file_name ?? (image.coco_url as string);
    const file = finder.find(name);
    if (file === null) {
      missing.push(name);
      continue;
    }
    const read = async (shown: SampleSize): Promise<Listed> => {
      const places = index.annotations.get(String(id)) as readonly number[];
      const objects = Array.from({ length: places.length / 2 }, (_, i) => {
        const what = `annotation ${i + 1} of ${name}`;
        const [start, end] = [places[2 * i] as number, places[2 * i + 1] as number];
        const value = parseWithId(json, start, end, { key: 'category_id', what, isAsBefore });
        return objectOf(value, { classes: index.classes, pointCounts, place: `${place}: ${what}`, isAsBefore });
      });
      const size = width && height ? { width, height } : undefined;
      return index.isOfLabelStudio && size && isTurned(size, shown)
        ? { kind: 'objects', objects: objects.map((object) => upright(object, size, shown)) }
        : { kind: 'objects', objects, size };
    };
    yield { id: path.relative(root, file).replaceAll(path.sep, '/'), file, place, read, set, group: groupOf(name) };
  }
}

function isTurned(listed: SampleSize, shown: SampleSize): boolean {
  return listed.width === shown.height && listed.height === shown.width;
}

/**
 * An object of Label Studio in a photograph that its camera turned. Boxes are in pixels of the upright picture, but
 * polygons are stretched to the sides that the picture has before it is turned.
 */
function upright(object: ListedObject, listed: SampleSize, shown: SampleSize): ListedObject {
  return object.polygons ? scaled(placed(object), listed, shown) : object;
}

/** Joins the annotations of a picture that is listed twice. Throws DataInvalid where it is in two sets. */
function joined(one: ListedPicture, other: ListedPicture): ListedPicture {
  if (one.set !== other.set) {
    const found = `found ${one.id} in the ${other.set} set, and in the ${one.set} set by ${one.place}`;
    throw new ThawError('DataInvalid', `${other.place}: ${found}; expected sets without a common picture`);
  }
  const read: ListedPicture['read'] = async (size) => {
    const [first, second] = [await one.read(size), await other.read(size)];
    if (first.kind !== 'objects' || second.kind !== 'objects') return first;
    return { ...first, objects: [...first.objects, ...second.objects] };
  };
  return { ...one, read };
}
