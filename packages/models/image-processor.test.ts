import assert from 'node:assert/strict';
import { test } from 'node:test';
import { imageProcessor } from './image-processor.ts';

test("an export gets an image processor config if transformers can reproduce Thaw's preprocessing", () => {
  const settings = { height: 8, width: 8, channelOrder: 'bgr', scale: 0.5, mean: [1, 2, 3], std: [4, 5, 6] };
  const made = (given: object) =>
    imageProcessor({ ...settings, ...given } as never) as Readonly<Record<string, unknown>> | null;
  const squashed = made({ resize: 'squash', width: 6 });
  assert.deepEqual(
    [squashed?.size, squashed?.image_mean, squashed?.image_std],
    [{ height: 8, width: 6 }, [3, 2, 1], [6, 5, 4]],
  );
  assert.equal(squashed?.do_center_crop, false);
  const cropped = made({ resize: 'crop', cropFraction: 0.875 });
  assert.deepEqual([cropped?.size, cropped?.crop_size], [{ shortest_edge: 9 }, { height: 8, width: 8 }]);
  assert.deepEqual(made({ resize: 'crop', cropFraction: 0.9, channelOrder: 'rgb' }), {
    image_processor_type: 'BitImageProcessor',
    do_resize: true,
    size: { shortest_edge: 9 },
    resample: 3,
    do_center_crop: true,
    crop_size: { height: 8, width: 8 },
    do_rescale: true,
    rescale_factor: 0.5,
    do_normalize: true,
    image_mean: [1, 2, 3],
    image_std: [4, 5, 6],
  });
  assert.deepEqual([made({ resize: 'pad' }), made({ resize: 'crop', width: 6 })], [null, null]);
});
