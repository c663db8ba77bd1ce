// Reads LabelMe JSON: one file of shapes per image. Embedded image data is skipped.

import path from 'node:path';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { plural } from '@thaw/common/text/number-text.ts';
import { z } from 'zod';
import { mapConcurrently } from '../../map-concurrently.ts';
import { FileFinder } from '../shared/find-file.ts';
import { annotationFormat } from './annotation-format.ts';
import { type JsonScanner, openJson } from './coco/json-scanner.ts';
import { imageList } from './image-list.ts';
import { shapeObject } from './labelme-shape.ts';
import type { AnnotationSource, ListedObject, ListedObjects } from './listed-image.ts';
import { type Pairs, pairFiles } from './pair-files.ts';
import { parseWithSchema } from './parse-labels.ts';
import { labelmeWriter } from './write-labelme.ts';

const shapeSchema = z.object({
  label: z.union([z.string(), z.number()]).transform(String),
  points: z.array(z.tuple([z.number(), z.number()])),
  shape_type: z.string().nullish(),
  group_id: z.union([z.number(), z.string()]).nullish(),
  mask: z.string().nullish(),
});

export type LabelmeShape = z.infer<typeof shapeSchema>;

export const labelme = annotationFormat('LabelMe', [labelmeWriter], async (source) => {
  const { root, files, pictures: images } = source;
  const found = pairFiles(
    images,
    files.filter((file) => file.endsWith('.json')),
  );
  const first = found.labelled[0]?.labels ?? found.lost[0];
  if (first === undefined || !(await openJson(path.join(root, first))).fields().has('shapes')) return null;
  const skippedShapes = new Map<string, number>();
  const { pairs, others } = await pairByImagePath(found, root);
  const warnings =
    others.length === 0 ? [] : [`skipped ${plural(others.length, 'JSON file')}, such as ${others[0]}: ${why}`];
  const listed = imageList(source, {
    pairs,
    read: (file) => objectsIn(file, source, (kind) => skippedShapes.set(kind, (skippedShapes.get(kind) ?? 0) + 1)),
  });
  return {
    ...listed,
    get warnings() {
      const kinds = [...skippedShapes].map(([kind, count]) => plural(count, kind)).join(', ');
      return [...warnings, ...listed.warnings, ...(kinds === '' ? [] : [`skipped shapes without an area: ${kinds}`])];
    },
  };
});

const why = 'the image already has another label file';

/**
 * Pairs the remaining JSON files with images by their `imagePath`. `others` lists files whose image is already paired,
 * such as backup copies.
 */
async function pairByImagePath(
  pairs: Pairs,
  root: string,
): Promise<{ readonly pairs: Pairs; readonly others: string[] }> {
  const finder = new FileFinder({ folders: [root], others: pairs.pictures.map((file) => path.join(root, file)) });
  const images = new Set(pairs.pictures);
  const pairedImages = new Set(pairs.labelled.map(({ picture: image }) => image));
  const labelled = [...pairs.labelled];
  const [lost, others]: [string[], string[]] = [[], []];
  const read = mapConcurrently(pairs.lost, async (file) => ({ file, json: await openJson(path.join(root, file)) }));
  for await (const { file, json } of read) {
    const fields = json.fields();
    if (!fields.has('shapes')) continue;
    const written = String(fieldOf(json, 'imagePath')).replaceAll('\\', '/');
    const found = finder.find(path.posix.join(path.posix.dirname(file), written));
    const image = found === null ? '' : path.relative(root, found).replaceAll(path.sep, '/');
    if (!images.has(image)) lost.push(file);
    else if (pairedImages.has(image)) others.push(file);
    else labelled.push({ picture: image, labels: file });
    pairedImages.add(image);
  }
  return { pairs: { ...pairs, labelled, lost }, others };
}

function fieldOf(json: JsonScanner, key: string): unknown {
  const [start, end] = json.fields().get(key) ?? [];
  return start === undefined || end === undefined ? undefined : json.parse(start, end, key);
}

async function objectsIn(
  file: string,
  { isAsBefore }: AnnotationSource,
  onSkipped: (kind: string) => void,
): Promise<ListedObjects> {
  const json = await openJson(file);
  const [width, height] = [Number(fieldOf(json, 'imageWidth')), Number(fieldOf(json, 'imageHeight'))];
  const shapes = parseWithSchema(z.array(shapeSchema), fieldOf(json, 'shapes'), () => `${file}: shapes`);
  const objects: ListedObject[] = [];
  const groups = new Map<string, number>();
  for (const [i, shape] of shapes.entries()) {
    const isLeftOut = isAsBefore && shape.shape_type === 'rotation';
    const object = isLeftOut
      ? null
      : await shapeObject(shape).catch((cause: Error) => {
          throw new ThawError('DataInvalid', `${file}: shapes.${i}: ${cause.message}`, { cause });
        });
    if (!object) {
      onSkipped(shape.shape_type ?? 'shape');
      continue;
    }
    // A partly occluded object consists of several polygons with one group id.
    const group = shape.group_id === null || shape.group_id === undefined ? null : `${shape.group_id} ${shape.label}`;
    const other = group === null ? undefined : groups.get(group);
    const before = other === undefined ? undefined : objects[other];
    if (other !== undefined && before?.polygons && object.polygons) {
      objects[other] = { ...before, polygons: [...before.polygons, ...object.polygons] };
      continue;
    }
    if (group !== null) groups.set(group, objects.length);
    objects.push(object);
  }
  return { kind: 'objects', objects, ...(width > 0 && height > 0 && { size: { width, height } }) };
}
