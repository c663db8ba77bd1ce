// Reads COCO JSON, whose `images`, `annotations` and `categories` refer to each other by id. A listed image without
// annotations is a background image. Annotations stay unparsed until their image is read, because there may be
// millions.

import path from 'node:path';
import type { SplitName } from '@thaw/common/data/manifest.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import type { SampleSize } from '@thaw/common/labels/affine.ts';
import { isFields } from '@thaw/common/text/parsed-fields.ts';
import { z } from 'zod';
import { FileFinder, type SearchPaths } from '../../shared/find-file.ts';
import { groupOf } from '../image-list.ts';
import type {
  AnnotationSource,
  ListedAnnotations,
  ListedImage,
  ListedImages,
  ListedObject,
  ListedSkeleton,
} from '../listed-image.ts';
import { scaled, withBounds } from '../object-bounds.ts';
import { numberSchema, parseWithSchema } from '../parse-labels.ts';
import { isTransposed } from '../require-size.ts';
import { accountForAnnotation, cocoFields } from './coco-fields.ts';
import { skeletonFields, skeletonOfCategory } from './coco-keypoints.ts';
import { objectOf } from './coco-object.ts';
import type { JsonScanner } from './json-scanner.ts';

export interface CocoFile extends SearchPaths {
  readonly file: string;
  readonly json: JsonScanner;
  readonly set?: SplitName | undefined;
  readonly source: AnnotationSource;
}

const idSchema = z.union([z.number(), z.string()]);
const imageSchema = z
  .object({
    id: idSchema,
    file_name: z.string().nullish(),
    coco_url: z.string().nullish(),
    width: numberSchema.nullish(),
    height: numberSchema.nullish(),
  })
  .refine((image) => image.file_name ?? image.coco_url, 'expected a file_name');
const categorySchema = z.object({
  id: idSchema,
  name: z.union([z.string(), z.number()]).transform(String),
  supercategory: z.unknown().optional(),
  ...skeletonFields,
});

/** Reads COCO annotation files. Sample ids are paths relative to `root`. Throws SourceNotFound or DataInvalid. */
export function readCoco(lists: readonly CocoFile[], root: string): ListedImages {
  const missing: string[] = [];
  const indices: CocoIndex[] = [];
  let searched: string | undefined;
  const images = new Map<string, ListedImage>();
  for (const list of lists) {
    const index = indexOf(list);
    indices.push(index);
    const finder = new FileFinder({ ...list, listed: () => index.images.map(nameOf) });
    for (const listedImage of imagesOf(list, { index, root, missing, finder })) {
      const other = images.get(listedImage.file);
      images.set(listedImage.file, other ? mergeImages(other, listedImage) : listedImage);
    }
    if (missing.length > 0) searched ??= finder.searched;
  }

  const names = indices.flatMap(({ classes }) => [...classes.values()]);

  const whyEmpty =
    'expected annotations; Label Studio exports brush labels with "Brush labels to COCO", not with "COCO"';
  const skeletons = indices.flatMap((index) => [...index.skeletons.values()]);
  return { names, images: [...images.values()], missing, searched, warnings: [], whyEmpty, skeletons };
}

type Span = readonly [start: number, end: number];

interface CocoIndex {
  readonly images: readonly z.infer<typeof imageSchema>[];
  /** Class names by category id. */
  readonly classes: ReadonlyMap<string, string>;
  /** Keypoint definitions by category id. */
  readonly skeletons: ReadonlyMap<string, ListedSkeleton>;
  /** Byte ranges of the annotations by image id, as interleaved start and end offsets. */
  readonly annotations: ReadonlyMap<string, readonly number[]>;

  readonly isOfLabelStudio: boolean;
}

function indexOf({ file, json, source }: CocoFile): CocoIndex {
  const { ledger } = source;
  ledger.useFile(file);
  ledger.useFields(json.preview(), cocoFields.file, file);
  const fields = json.fields();
  const elements = <T>(key: 'images' | 'categories', schema: z.ZodType<T>): T[] => {
    const found: T[] = [];
    json.eachElement(requiredField(fields, key, file)[0], (start, end) => {
      const what = `${key}.${found.length}`;
      const value = parseWithId(json, start, end, { key: 'id', what });
      if (isFields(value)) ledger.useFields(value, cocoFields[key], file);
      found.push(parseWithSchema(schema, value, () => `${file}: ${what}`));
    });
    return found;
  };
  const images = elements('images', imageSchema);
  const annotations = new Map<string, number[]>();
  for (const { id, file_name: name } of images) {
    if (annotations.has(String(id))) {
      const found = `duplicate id ${id}, used again by ${name}`;
      throw new ThawError('DataInvalid', `${file}: images: ${found}; expected a unique id for each image`);
    }
    annotations.set(String(id), []);
  }
  const used = new Set<string>();

  json.eachElement(requiredField(fields, 'annotations', file)[0], (start, end) => {
    const { image: listedImage, category } = referencesIn(json, start);
    used.add(category);
    const offsets = annotations.get(listedImage);
    if (offsets) offsets.push(start, end);
    else
      ledger.skip({
        kind: 'annotation',
        name: 'orphaned',
        value: { image_id: listedImage },
        location: file,
        remedy: 'an image_id must be listed in "images"',
      });
  });
  const [start, end] = fields.get('info') ?? [0, 0];
  const isOfLabelStudio = /"contributor":\s*"Label Studio"/.test(json.slice(start, end));
  const categories = elements('categories', categorySchema);
  const skeletons = new Map<string, ListedSkeleton>();
  for (const category of categories.filter(({ id }) => used.has(String(id)))) {
    const skeleton = skeletonOfCategory(category, `${file}: category "${category.name}"`);
    if (!skeleton) continue;
    skeletons.set(String(category.id), skeleton);
    const count = (category.skeleton?.length ?? 0) - (skeleton.links?.length ?? 0);
    const remedy = `a link must connect two of the ${skeleton.count} keypoints; links are only drawn`;
    if (count > 0 && source.wanted === 'points')
      ledger.skip({ kind: 'annotation', name: 'skeleton link', count, location: file, remedy });
  }
  return { images, annotations, classes: classesOf(categories, used), skeletons, isOfLabelStudio };
}

function requiredField(fields: ReadonlyMap<string, Span>, key: string, file: string): Span {
  const found = fields.get(key);
  if (found) return found;
  const keys = [...fields.keys()].slice(0, 10).join(', ');
  const expected = `expected an array "${key}"; export the annotations in COCO format`;
  throw new ThawError('DataInvalid', `${file}: found ${keys || 'no object with keys'}; ${expected}`);
}

/** Returns an annotation's image id and category id without parsing its other fields. */
function referencesIn(json: JsonScanner, at: number): { readonly image: string; readonly category: string } {
  let [listedImage, category] = ['', ''];
  json.eachField(at, (key, keyEnd, start, end) => {
    const length = keyEnd - key - 2;
    if (length === 8 && json.slice(key, keyEnd) === '"image_id"') listedImage = idIn(json, start, end);
    if (length === 11 && json.slice(key, keyEnd) === '"category_id"') category = idIn(json, start, end);
  });
  return { image: listedImage, category };
}

/** Returns class names by id. Skips unused supercategories, such as the project name that Roboflow lists first. */
function classesOf(
  categories: readonly z.infer<typeof categorySchema>[],
  used: ReadonlySet<string>,
): ReadonlyMap<string, string> {
  const parents = new Set(categories.map(({ supercategory }) => supercategory));
  const classes = categories.filter(({ id, name }) => used.has(String(id)) || !parents.has(name));
  return new Map(classes.map(({ id, name }) => [String(id), name]));
}

function nameOf(image: z.infer<typeof imageSchema>): string {
  return image.file_name ?? path.posix.basename(image.coco_url as string);
}

interface ImageContext {
  readonly finder: FileFinder;
  readonly index: CocoIndex;
  readonly root: string;
  readonly missing: string[];
}

function* imagesOf(list: CocoFile, { index, root, missing, finder }: ImageContext): Generator<ListedImage> {
  const { file: location, json, set, source } = list;
  const counts = Array.from(index.skeletons, ([id, { count }]) => [id, count] as const);
  const pointCounts = source.wanted === 'points' ? new Map(counts) : undefined;
  for (const image of index.images) {
    const { id, width, height } = image;
    const name = nameOf(image);
    const file = finder.find(name);
    if (file === null) {
      missing.push(name);
      continue;
    }
    const read = async (uprightSize: SampleSize): Promise<ListedAnnotations> => {
      const offsets = index.annotations.get(String(id)) as readonly number[];
      const objects = Array.from({ length: offsets.length / 2 }, (_, i) => {
        const what = `annotation ${i + 1} of ${name}`;
        const [start, end] = [offsets[2 * i] as number, offsets[2 * i + 1] as number];
        const value = parseWithId(json, start, end, { key: 'category_id', what });
        return objectOf(accountForAnnotation(value, source, location), {
          wanted: source.wanted,
          classes: index.classes,
          pointCounts,
          location: `${location}: ${what}`,
        });
      });
      const size = width && height ? { width, height } : undefined;
      return index.isOfLabelStudio && size && isTransposed(size, uprightSize)
        ? { kind: 'objects', objects: objects.map((object) => upright(object, size, uprightSize)) }
        : { kind: 'objects', objects, size };
    };
    yield { id: path.relative(root, file).replaceAll(path.sep, '/'), file, location, read, set, group: groupOf(name) };
  }
}

/**
 * Corrects a Label Studio object in an EXIF-rotated photograph. Label Studio exports boxes in pixels of the upright
 * image, but scales polygons to the unrotated width and height.
 */
function upright(object: ListedObject, listed: SampleSize, uprightSize: SampleSize): ListedObject {
  return object.polygons ? scaled(withBounds(object), listed, uprightSize) : object;
}

/** Merges the annotations of an image that is listed twice. Throws DataInvalid if the image is in two splits. */
function mergeImages(one: ListedImage, other: ListedImage): ListedImage {
  if (one.set !== other.set) {
    const found = `${one.id} is in the ${other.set} set, but ${one.location} puts it in the ${one.set} set`;
    throw new ThawError('DataInvalid', `${other.location}: ${found}; expected each image in only one split`);
  }
  const read: ListedImage['read'] = async (size) => {
    const [first, second] = [await one.read(size), await other.read(size)];
    if (first.kind !== 'objects' || second.kind !== 'objects') return first;
    return { ...first, objects: [...first.objects, ...second.objects] };
  };
  return { ...one, read };
}

/**
 * Returns an id exactly as written in the file. Hashes and database keys can have 64 bits, but a JavaScript number
 * holds only 53.
 */
function idIn(json: JsonScanner, start: number, end: number): string {
  const written = json.slice(start, end);
  return /^-?\d+$/.test(written) ? written : String(json.parse(start, end, 'an id'));
}

interface ParseOptions {
  /** The field that has the id. */
  readonly key: string;
  /** Name of the object in errors. */
  readonly what: string;
}

/** Parses an object that has an id. */
function parseWithId(json: JsonScanner, start: number, end: number, { key, what }: ParseOptions): unknown {
  const value = json.parse(start, end, what) as object | null;
  const id = typeof value === 'object' && value !== null ? Reflect.get(value, key) : undefined;
  if (typeof id !== 'number' || Number.isSafeInteger(id)) return value;
  let exact: unknown = id;
  json.eachField(start, (name, nameEnd, from, to) => {
    if (json.slice(name, nameEnd) === `"${key}"`) exact = idIn(json, from, to);
  });
  return { ...value, [key]: exact };
}
