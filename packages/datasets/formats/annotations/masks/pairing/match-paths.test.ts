import assert from 'node:assert/strict';
import { test } from 'node:test';
import { matchPaths } from './match-paths.ts';

/** Patterns of an image's path and its mask's, where # is a number and @ is one of two folders. */
const layouts: readonly (readonly [image: string, mask: string])[] = [
  ['Original/#.png', 'Ground Truth/#.png'],
  ['left/@/ulm_#_leftImg8bit.png', 'fine/@/ulm_#_gtFine_labelIds.png'],
  ['Task1-2_@_Input/S_#.jpg', 'Task1_@_GroundTruth/S_#_segmentation.png'],
  ['@/#_sat.jpg', '@/#_truth.png'],
  ['@/images/#_training.tif', '@/1st_manual/#_manual1.gif'],
  ['Image_#L.jpg', 'Image_#L_1stHO.png'],
  ['image_2/um_#.png', 'gt_image_2/um_road_#.png'],
  ['scan#.png', 'outline#.png'],
  ['JPEGImages/480p/@/#.jpg', 'Annotations/480p/@/#.png'],
  ['@/frames/#.jpg', 'truth/@/fine/#.png'],
  ['photos/#.jpg', 'parts/000#_hair.png'],
  ['case#/img.png', 'case#/label.png'],
  ['id#/images/id#.png', 'id#/masks/f#e#.png'],
];

for (const [image, mask] of layouts) {
  test(`${mask} is the mask of ${image}`, () => {
    const fill = (pattern: string): string[] =>
      ['bear', 'swan'].flatMap((folder) =>
        ['1', '2', '12'].map((id) => pattern.replace('@', folder).replaceAll('#', id)),
      );
    const [images, masks] = [[...new Set(fill(image))], [...new Set(fill(mask))]];
    const { imagesOf } = matchPaths(images, masks);
    assert.deepEqual(
      masks.map((one) => imagesOf.get(one)),
      images.map((one) => [one]),
    );
  });
}

test('a_mask.png and a_mask_1.png are both paired with a.png', () => {
  const { imagesOf } = matchPaths(['a.png', 'a_1.png'], ['a_mask.png', 'a_mask_1.png', 'a_1_mask.png']);
  assert.deepEqual(Object.fromEntries(imagesOf), {
    'a_mask.png': ['a.png'],
    'a_mask_1.png': ['a.png'],
    'a_1_mask.png': ['a_1.png'],
  });
});

test('a mask whose image is missing is not paired with another image', () => {
  const masks = ['train/a_mask.png', 'train/a_2_mask.png', 'train/b_mask.png', 'val/c_mask.png'];
  assert.deepEqual([...matchPaths(['train/a.jpg', 'train/c.jpg'], masks).imagesOf.keys()], ['train/a_mask.png']);
});

test('the mask gt/1.png is paired with the image rgb/1.png rather than depth/1.png', () => {
  assert.deepEqual(matchPaths(['depth/1.png', 'rgb/1.png'], ['gt/1.png']).imagesOf.get('gt/1.png'), ['rgb/1.png']);
  const { imagesOf, ambiguous } = matchPaths(['A/1.png', 'B/1.png'], ['gt/1.png']);
  assert.deepEqual([imagesOf.size, [...ambiguous]], [0, ['gt/1.png']]);
});
