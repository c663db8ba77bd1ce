// Shared code of the synthetic scene examples. Backgrounds are photographs from scikit-image and scikit-learn, each
// used in one split only. Each split's folder contains images and a COCO JSON file, like a Roboflow export.

import { mkdir, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { keyedStream } from '@thaw/common/random/stream.ts';
import { type PackageUse, withPackage } from '@thaw/fetching/packages/fetch-package.ts';
import { type PinnedPackage, scikitImagePackage, scikitLearnPackage } from '@thaw/fetching/packages/package-pins.ts';
import { drawScene, type RgbaImage, type SceneParts } from './scene.ts';
import type { SceneAnnotations } from './scene-annotations.ts';

export const sceneSeed = 1;
const size = { width: 480, height: 360 };

export const sceneFolders = ['train', 'valid', 'test'] as const;
export type SceneFolder = (typeof sceneFolders)[number];

const fromScikitImage = (name: string) => [scikitImagePackage, `skimage/data/${name}`] as const;
const fromScikitLearn = (name: string) => [scikitLearnPackage, `sklearn/datasets/images/${name}`] as const;

/** The background photographs of each split. Every split has both color and grayscale photographs. */
const photographs: Readonly<Record<SceneFolder, readonly (readonly [from: PinnedPackage, file: string])[]>> = {
  train: [
    fromScikitImage('astronaut.png'),
    fromScikitImage('coins.png'),
    fromScikitImage('grass.png'),
    fromScikitImage('gravel.png'),
    fromScikitImage('hubble_deep_field.jpg'),
    fromScikitImage('ihc.png'),
    fromScikitImage('rocket.jpg'),
    fromScikitLearn('china.jpg'),
  ],
  valid: [fromScikitImage('camera.png'), fromScikitImage('retina.jpg')],
  test: [
    fromScikitImage('brick.png'),
    fromScikitImage('coffee.png'),
    fromScikitImage('moon.png'),
    fromScikitLearn('flower.jpg'),
  ],
};

/** Downloads the photographs and returns a lookup by split. Throws SourceNotFound if a download fails. */
export async function openPhotographs(use: PackageUse): Promise<(folder: SceneFolder) => RgbaImage[]> {
  const opened = new Map<string, RgbaImage>();
  for (const from of [scikitImagePackage, scikitLearnPackage]) {
    const files = Object.values(photographs)
      .flat()
      .flatMap(([owner, file]) => (owner === from ? [file] : []));
    await withPackage(from, use, async (unpacked) => {
      for (const file of files) opened.set(file, await loadImage(path.join(unpacked, file)));
    });
  }
  return (folder) => photographs[folder].map(([, file]) => opened.get(file) as RgbaImage);
}

export async function loadImage(file: string): Promise<RgbaImage> {
  const { default: sharp } = await import('sharp'); // native module, loaded lazily so `thaw doctor` starts without it
  const decoded = sharp(file).toColourspace('srgb').ensureAlpha().raw();
  const { data, info } = await decoded.toBuffer({ resolveWithObject: true });
  return { width: info.width, height: info.height, pixels: data };
}

interface SceneSplit extends Omit<SceneParts, 'size'> {
  readonly folder: SceneFolder;
  readonly images: number;
}

/** Renders the images of a split into its subfolder of `work`, and writes their annotations. */
export async function writeSplit(
  work: string,
  { folder, images, ...parts }: SceneSplit,
  annotations: SceneAnnotations,
): Promise<void> {
  const { default: sharp } = await import('sharp');
  const target = path.join(work, folder);
  await mkdir(target);
  for (let number = 1; number <= images; number++) {
    const scene = drawScene({ ...parts, size }, keyedStream(sceneSeed, 'example', folder, number));
    const file = `${String(number).padStart(4, '0')}.jpg`;
    const { pixels, ...raw } = scene.image;
    await sharp(pixels, { raw: { ...raw, channels: 4 } })
      .removeAlpha()
      .jpeg({ quality: 90 })
      .toFile(path.join(target, file));
    annotations.add(file, scene);
  }
  await writeFile(path.join(target, '_annotations.coco.json'), JSON.stringify(annotations.coco));
}
