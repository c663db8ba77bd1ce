// Finds the COCO annotation files in a folder, and the folders that may contain their images.

import path from 'node:path';
import { boxTasks } from '../../label-studio/write-tasks.ts';
import { skipFiles } from '../../shared/skip-files.ts';
import { annotationFormat } from '../annotation-format.ts';
import { isBoxTable } from '../box-tables/box-records.ts';
import type { AnnotationSource } from '../listed-image.ts';
import { pairFiles, splitOfPath } from '../pair-files.ts';
import { haveSplits, predefinedSplitWarnings } from '../splits/predefined-splits.ts';
import { type CocoFile, readCoco } from './coco.ts';
import { openJson } from './json-scanner.ts';
import { cocoWriter } from './write-coco.ts';

/** Common names of object annotation files. COCO also has caption files and keypoint files. */
const knownName = /(^|\/)(instances_[^/]*|_annotations\.coco|result)\.json$/;
const keypointsFileName = /(^|\/)person_keypoints_[^/]*\.json$/;
/** Maximum number of JSON files to try if none has a common COCO name. */
const openedMax = 16;

export const coco = annotationFormat('COCO', [cocoWriter, boxTasks], async (source) => {
  if (/\.(xml|[ct]sv|jsonl|ndjson|parquet)$/i.test(source.only ?? '')) return null;
  if (source.only !== undefined && (await isBoxTable(source.only, source))) return null;
  const names = source.only === undefined ? candidateFiles(source) : [source.only];
  const lists: CocoFile[] = [];
  for (const name of names) {
    const file = path.join(source.root, name);
    const json = await openJson(file);
    const isCoco = json.fields().has('images') && json.fields().has('annotations');
    if (isCoco || source.only !== undefined)
      lists.push({
        file,
        json,
        source,
        set: splitOfPath(`${name.replace(/\.json$/, '')}/-`, source.dataRules),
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
  const all = files.filter((file) => file.endsWith('.json'));
  const withPoints = wanted === 'points' ? all.filter((file) => keypointsFileName.test(file)) : [];
  const known = withPoints.length > 0 ? withPoints : all.filter((file) => knownName.test(file));
  return known.length > 0 ? known : pairFiles(images, all).lost.slice(0, openedMax);
}

/** Returns the candidate image folders: the annotation file's folder, `images`, and a folder named after the file. */
function imageFolders(name: string, { root, images }: AnnotationSource): Pick<CocoFile, 'folders' | 'others'> {
  const folder = path.dirname(path.join(root, name));
  const above = /^(annotations|labels)$/i.test(path.basename(folder)) ? path.dirname(folder) : folder;
  const subset = path.basename(name, '.json').replace(/^(instances|person_keypoints)_/, '');
  const folders = [
    folder,
    path.join(above, 'images', subset),
    path.join(above, subset),
    path.join(above, 'images'),
    above,
  ];
  return { folders, others: images.map((image) => path.join(root, image)) };
}
