// Reads and writes LabelMe JSON: one file of shapes per image. Embedded image data is skipped.

import path from 'node:path';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { pMapIterable } from 'p-map';
import { z } from 'zod';
import type { InputLedger } from '../accounting/input-ledger.ts';
import { type LabelWriter, labelOf } from '../label-writer.ts';
import { FileFinder } from '../shared/find-file.ts';
import { withoutExtension } from '../shared/path-parts.ts';
import { skipFiles } from '../shared/skip-files.ts';
import { annotationFormat } from './annotation-format.ts';
import { type JsonScanner, openJson } from './coco/json-scanner.ts';
import { imageList } from './image-list.ts';
import { shapeObject } from './labelme-shape.ts';
import { type AnnotationSource, filesAtOnce, type ListedObject, type ListedObjects } from './listed-image.ts';
import { addShape } from './object-bounds.ts';
import { type Pairs, pairFiles } from './pair-files.ts';
import { numberSchema, parseWithSchema } from './parse-labels.ts';

const shapeSchema = z.looseObject({
  label: z.union([z.string(), z.number()]).transform(String),
  points: z.array(z.tuple([numberSchema, numberSchema])),
  shape_type: z.string().nullish(),
  group_id: z.union([z.number(), z.string()]).nullish(),
  mask: z.string().nullish(),
});

/**
 * Writes bounding boxes as LabelMe JSON, one file next to each image. A shape's description contains its confidence.
 */
const labelmeWriter: LabelWriter = {
  name: 'labelme',
  of: 'boxes',
  copyTo: ({ name }) => name,
  *write(samples) {
    for (const sample of samples) {
      const { boxes, width, height } = labelOf(sample, 'boxes');
      const shapes = boxes.map(({ name: label, score, edges: [left, top, right, bottom] }) => ({
        label,
        shape_type: 'rectangle',
        group_id: null,
        flags: {},
        description: `score ${score.toFixed(2)}`,
        points: [
          [left, top],
          [right, bottom],
        ],
      }));
      const image = { imagePath: path.posix.basename(sample.name), imageData: null };
      const written = { version: '5.0.0', flags: {}, shapes, ...image, imageHeight: height, imageWidth: width };
      yield { path: `${withoutExtension(sample.name)}.json`, content: `${JSON.stringify(written, null, 2)}\n` };
    }
  },
};

export const labelme = annotationFormat('LabelMe', [labelmeWriter], async (source) => {
  const { root, files, images } = source;
  const found = pairFiles(
    images,
    files.filter((file) => /\.json$/i.test(file)),
  );
  const first = found.labelled[0]?.labels ?? found.lost[0];
  if (first === undefined || !(await openJson(path.join(root, first), source)).fields().has('shapes')) return null;
  const { pairs, others } = await pairByImagePath(found, source);
  skipFiles(others, source, { name: 'duplicate label files', remedy: 'the image already has another label file' });
  return imageList(source, { pairs, read: (file) => objectsIn(file, source) });
});

const fileFields = {
  used: ['shapes', 'flags', 'imagePath', 'imageWidth', 'imageHeight'],
  metadata: ['imageData', 'lineColor', 'fillColor', 'description', 'checked'],
};
const shapeFields = {
  parent: 'shapes',
  used: [...Object.keys(shapeSchema.shape), 'flags', 'difficult'],
  metadata: ['description', 'line_color', 'fill_color', 'score', 'direction'],
};

/** Reports the flags that are set on an image or shape. */
function accountForFlags(flags: unknown, file: string, ledger: InputLedger): void {
  for (const [name, value] of Object.entries(flags ?? {}))
    if (value) ledger.skip({ kind: 'field', name: `flags.${name}`, value, location: file });
}

/**
 * Pairs the remaining JSON files with images by their `imagePath`. `others` lists files whose image is already paired,
 * such as backup copies.
 */
async function pairByImagePath(
  pairs: Pairs,
  { root, encoding }: AnnotationSource,
): Promise<{ readonly pairs: Pairs; readonly others: string[] }> {
  const finder = new FileFinder({ folders: [root], others: pairs.images.map((file) => path.join(root, file)) });
  const images = new Set(pairs.images);
  const pairedImages = new Set(pairs.labelled.map(({ image }) => image));
  const labelled = [...pairs.labelled];
  const [lost, others]: [string[], string[]] = [[], []];
  const read = async (file: string) => ({ file, json: await openJson(path.join(root, file), { encoding }) });
  for await (const { file, json } of pMapIterable(pairs.lost, read, { concurrency: filesAtOnce })) {
    const fields = json.fields();
    if (!fields.has('shapes')) continue;
    const written = String(fieldOf(json, 'imagePath')).replaceAll('\\', '/');
    const found = finder.find(path.posix.join(path.posix.dirname(file), written));
    const image = found === null ? '' : path.relative(root, found).replaceAll(path.sep, '/');
    if (!images.has(image)) lost.push(file);
    else if (pairedImages.has(image)) others.push(file);
    else labelled.push({ image, labels: file });
    pairedImages.add(image);
  }
  return { pairs: { ...pairs, labelled, lost }, others };
}

function fieldOf(json: JsonScanner, key: string): unknown {
  const [start, end] = json.fields().get(key) ?? [];
  return start === undefined || end === undefined ? undefined : json.parse(start, end, key);
}

async function objectsIn(file: string, { ledger, encoding }: AnnotationSource): Promise<ListedObjects> {
  const json = await openJson(file, { encoding });
  ledger.useFields(json.preview(), fileFields, file);
  accountForFlags(fieldOf(json, 'flags'), file, ledger);
  const [width, height] = [Number(fieldOf(json, 'imageWidth')), Number(fieldOf(json, 'imageHeight'))];
  const shapes = parseWithSchema(z.array(shapeSchema), fieldOf(json, 'shapes'), () => `${file}: shapes`);
  const objects: ListedObject[] = [];
  const groups = new Map<string, number>();
  for (const [i, shape] of shapes.entries()) {
    const type = shape.shape_type ?? 'polygon';
    const isLeftOut = ledger.ignore.hasName(type);
    const object = isLeftOut
      ? null
      : await shapeObject(shape).catch((cause: Error) => {
          throw new ThawError('DataInvalid', `${file}: shapes.${i}: ${cause.message}`, { cause });
        });
    if (!object) {
      // Acknowledging a malformed shape must not exclude the valid shapes of its type.
      const name = /polygon|circle|mask|rotation|rectangle/.test(type) && !isLeftOut ? `incomplete ${type}` : type;
      ledger.skip({
        kind: 'annotation',
        name,
        value: shape.label,
        location: file,
        remedy: 'only shapes with an area are objects',
      });
      continue;
    }
    const fields = ledger.withoutIgnored(shape, file, 'shapes');
    ledger.useFields(fields, shapeFields, file);
    accountForFlags(fields.flags, file, ledger);
    // A partly occluded object consists of several polygons with one group id.
    const isIgnored = fields.difficult === true;
    addShape(objects, groups, isIgnored ? { ...object, isIgnored } : object, shape.group_id?.toString());
  }
  return { kind: 'objects', objects, ...(width > 0 && height > 0 && { size: { width, height } }) };
}
