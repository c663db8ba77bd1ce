// Finds the COCO annotation files in a folder, and the folders that may contain their images.

import path from 'node:path';
import { hundredths } from '@thaw/tasks/objectives/object-detection/predictions.ts';
import { boxTasks } from '../../label-studio/write-tasks.ts';
import { type LabelWriter, labelOf } from '../../label-writer.ts';
import { skipFiles } from '../../shared/skip-files.ts';
import { annotationFormat } from '../annotation-format.ts';
import { isBoxTable } from '../box-tables/box-records.ts';
import { type AnnotationSource, openedMax } from '../listed-image.ts';
import { pairFiles, splitOfPath } from '../pair-files.ts';
import { haveSplits, predefinedSplitWarnings } from '../splits/predefined-splits.ts';
import { type CocoFile, readCoco } from './coco.ts';
import { openJson } from './json-scanner.ts';

/**
 * Writes bounding boxes as COCO JSON, at the path that CVAT, FiftyOne and other tools expect. Confidences go into
 * `score`, as in COCO's results format.
 */
const cocoWriter: LabelWriter = {
  name: 'coco',
  of: 'boxes',
  copyTo: ({ name }) => `images/${name}`,
  write(samples, { classes }) {
    const images = samples.map(({ name, size }, i) => ({ id: i + 1, file_name: name, ...size }));
    const annotations = samples.flatMap((sample, i) =>
      labelOf(sample, 'boxes').boxes.map(({ name, score, edges: [left, top, right, bottom] }) => {
        const [width, height] = [right - left, bottom - top];
        return {
          image_id: i + 1,
          category_id: classes.indexOf(name) + 1,
          score,
          bbox: [left, top, width, height].map(hundredths),
          area: hundredths(width * height),
          iscrowd: 0,
        };
      }),
    );
    const categories = classes.map((name, i) => ({ id: i + 1, name, supercategory: '' }));
    const numbered = annotations.map((one, i) => ({ id: i + 1, ...one, segmentation: [] }));
    const content = `${JSON.stringify({ images, categories, annotations: numbered })}\n`;
    return [{ path: 'annotations/instances_default.json', content }];
  },
};

/** Common names of object annotation files. COCO also has caption files and keypoint files. */
const knownName = /(^|\/)(instances_[^/]*|_annotations\.coco|result)\.json$/i;
/** Names that no other format uses, unlike Label Studio's result.json. */
const cocoOnlyName = /(^|\/)(instances_[^/]*|_annotations\.coco)\.json$/i;
const keypointsFileName = /(^|\/)person_keypoints_[^/]*\.json$/i;

export const coco = annotationFormat('COCO', [cocoWriter, boxTasks], async (source) => {
  if (/\.(xml|[ct]sv|jsonl|ndjson|parquet)$/i.test(source.only ?? '')) return null;
  if (source.only !== undefined && (await isBoxTable(source.only, source))) return null;
  const names = source.only === undefined ? candidateFiles(source) : [source.only];
  const lists: CocoFile[] = [];
  for (const name of names) {
    const file = path.join(source.root, name);
    const json = await openJson(file, source);
    if (cocoOnlyName.test(name)) json.requireObject();
    const isCoco = json.fields().has('images') && json.fields().has('annotations');
    if (isCoco || source.only !== undefined)
      lists.push({
        file,
        json,
        source,
        set: splitOfPath(`${name.replace(/\.json$/i, '')}/-`),
        ...imageFolders(name, source),
      });
  }
  if (lists.length === 0) return null;
  const files = lists.map(({ file }) => path.relative(source.root, file)).join(', ');
  source.ledger.describe({ labels: files, ...(haveSplits(lists) && { splits: 'one annotation file per split' }) });
  if (names.some((name) => keypointsFileName.test(name)))
    skipFiles(
      source.files.filter((file) => knownName.test(file)),
      source,
      { name: 'labels of other tasks', isMetadata: true },
    );
  const listed = readCoco(haveSplits(lists) ? lists : lists.map((list) => ({ ...list, set: undefined })), source.root);
  return { ...listed, warnings: [...listed.warnings, ...predefinedSplitWarnings(lists)] };
});

/** Returns the candidate COCO files. A JSON file that is paired with an image belongs to LabelMe. */
function candidateFiles({ files, images, wanted }: AnnotationSource): readonly string[] {
  const all = files.filter((file) => /\.json$/i.test(file));
  const withPoints = wanted === 'points' ? all.filter((file) => keypointsFileName.test(file)) : [];
  const known = withPoints.length > 0 ? withPoints : all.filter((file) => knownName.test(file));
  return known.length > 0 ? known : pairFiles(images, all).lost.slice(0, openedMax);
}

/** Returns the candidate image folders: the annotation file's folder, `images`, and a folder named after the file. */
function imageFolders(name: string, { root, images }: AnnotationSource): Pick<CocoFile, 'folders' | 'others'> {
  const folder = path.dirname(path.join(root, name));
  const above = /^(annotations|labels)$/i.test(path.basename(folder)) ? path.dirname(folder) : folder;
  const subset = path.parse(name).name.replace(/^(instances|person_keypoints)_/, '');
  const folders = [
    folder,
    path.join(above, 'images', subset),
    path.join(above, subset),
    path.join(above, 'images'),
    above,
  ];
  return { folders, others: images.map((image) => path.join(root, image)) };
}
