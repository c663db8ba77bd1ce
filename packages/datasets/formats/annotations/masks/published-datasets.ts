// Recognizes Cityscapes, ADE20K and Pascal VOC, whose masks need a class list that is not in a standard file.

import path from 'node:path';
import { background } from '@thaw/common/labels/label.ts';
import { textOf } from '../../records/read-text.ts';
import { findClassList } from '../classes/class-list.ts';
import type { AnnotationSource } from '../listed-image.ts';
import { white } from './legend/binary-masks.ts';
import { byLevel, type MaskLegend } from './legend/mask-legend.ts';

export interface PublishedDataset {
  readonly legend: MaskLegend;
  /** Matches the masks that the legend describes, if the dataset has several types. */
  readonly masks?: RegExp;
  /** Matches the files that semantic segmentation does not need. */
  readonly extras?: RegExp;
}

export async function publishedDataset(source: AnnotationSource): Promise<PublishedDataset | undefined> {
  return cityscapes(source) ?? (await ade20k(source)) ?? (await pascalVoc(source));
}

/** The 19 training classes by label id, in the order of their train ids (labels.py in cityscapesScripts). */
const cityscapesClasses: Readonly<Record<number, string>> = {
  7: 'road',
  8: 'sidewalk',
  11: 'building',
  12: 'wall',
  13: 'fence',
  17: 'pole',
  19: 'traffic light',
  20: 'traffic sign',
  21: 'vegetation',
  22: 'terrain',
  23: 'sky',
  24: 'person',
  25: 'rider',
  26: 'car',
  27: 'truck',
  28: 'bus',
  31: 'train',
  32: 'motorcycle',
  33: 'bicycle',
};
const cityscapesIdCount = 34;
/** The types of masks, in order of preference. */
const cityscapesMasks = ['gtFine_labelIds', 'gtFine_labelTrainIds', 'gtCoarse_labelIds', 'gtCoarse_labelTrainIds'];

function cityscapes({ images }: AnnotationSource): PublishedDataset | undefined {
  for (const type of cityscapesMasks) {
    const masks = new RegExp(`_\\d{6}_\\d{6}_${type}\\.png$`);
    if (!images.some((file) => masks.test(file))) continue;
    const byLabelId = Array.from({ length: cityscapesIdCount }, (_, id) => cityscapesClasses[id] ?? null);
    const classes = type.endsWith('TrainIds') ? Object.values(cityscapesClasses) : byLabelId;
    const legend = indexLegend(classes, 'the 19 training classes of Cityscapes; other labels are ignored');
    return { legend, masks, extras: /_gt(Fine|Coarse)_\w+\.(png|json)$/ };
  }
  return undefined;
}

/** The scene parsing benchmark, ADEChallengeData2016. Its class list has three columns of statistics. */
async function ade20k({ root, files, ledger, encoding }: AnnotationSource): Promise<PublishedDataset | undefined> {
  const list = files.find((file) => path.posix.basename(file) === 'objectInfo150.txt');
  if (list === undefined) return undefined;
  const file = path.join(root, list);
  const classes: (string | null)[] = [null];
  const rows = (await textOf(file, { encoding }, 'class names')).matchAll(
    /^(\d{1,3})(?:[ \t]+[\d.]+){3}[ \t]+(.*\S)/gm,
  );
  for (const [, index, synonyms = ''] of rows) {
    const [name = ''] = synonyms.split(/[,;]/);
    classes[Number(index)] = classes.includes(name) ? synonyms : name;
  }
  if (classes.length === 1) return undefined;
  ledger.useFile(file);
  const legend = indexLegend(classes, 'class indices from objectInfo150.txt; 0 marks unlabeled pixels');
  return { legend, extras: /(^|\/)(sceneCategories\.txt$|annotations_instance\/)/ };
}

const vocClasses = (
  'aeroplane bicycle bird boat bottle bus car cat chair cow diningtable dog horse motorbike person pottedplant sheep ' +
  'sofa train tvmonitor'
).split(' ');

/** Many datasets copy the layout and the palette of Pascal VOC, so only its file names identify it. */
async function pascalVoc(source: AnnotationSource): Promise<PublishedDataset | undefined> {
  const masks = source.images.filter((file) => /(^|\/)SegmentationClass\//.test(file));
  const hasVocNames =
    masks.every((file) => /\/20(0[7-9]|1[0-2])_\d{6}\.png$/.test(file)) ||
    source.files.some((file) => /(^|\/)ImageSets\/Main\/pottedplant_\w+\.txt$/.test(file));
  if (masks.length === 0 || !hasVocNames || (await findClassList(source))) return undefined;
  const text = 'the 20 classes of Pascal VOC and the background; 255 marks unlabeled pixels';
  return { legend: indexLegend([background, ...vocClasses], text) };
}

/** `classes` has the name of each pixel value, or null for unlabeled pixels. */
function indexLegend(classes: readonly (string | null)[], text: string): MaskLegend {
  return {
    names: classes.filter((name) => name !== null),
    classOf: byLevel((level) => (level === white ? null : classes[level])),
    text,
    expected: `a value below ${classes.length}, or a labelmap.txt that defines the values`,
  };
}
