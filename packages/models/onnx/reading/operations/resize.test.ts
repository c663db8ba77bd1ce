import {
  type Attributes,
  type Case,
  intTensor,
  type Nested,
  testCases,
  testRefusals,
} from '../testing/an-operation.ts';

const line = [0, 10, 20, 30];

/** Resizes a vector to the length of the expected output. */
function sized(from: Nested, expected: readonly number[], attributes: Attributes): Case {
  return ['Resize', [from, null, null, intTensor([expected.length])], expected, attributes];
}
const linear = (coordinates: string): Attributes => ({ mode: 'linear', coordinate_transformation_mode: coordinates });
const nearest = (rounding: string): Attributes => ({
  coordinate_transformation_mode: 'asymmetric',
  nearest_mode: rounding,
});

// Each element is ten times its index, so linear interpolation reveals the source coordinates.
testCases('source coordinates follow coordinate_transformation_mode', [
  sized(line, [0, 2.5, 7.5, 12.5, 17.5, 22.5, 27.5, 30], { mode: 'linear' }),
  sized(line, [15], linear('half_pixel')),
  sized(line, [5, 25], linear('pytorch_half_pixel')),
  sized(line, [0], linear('pytorch_half_pixel')),
  sized(line, [0, 7.5, 15, 22.5, 30], linear('align_corners')),
  sized(line, [0, 30], linear('align_corners')),
  sized(line, [0], linear('align_corners')),
  sized(line, [0, 8, 16, 24, 30], linear('asymmetric')),
]);

// The source coordinates are 0, 0.25, 0.5, 0.75, 1 and past the last element.
testCases('nearest-neighbor resizing follows each nearest_mode', [
  sized([1, 2], [1, 1, 1, 2, 2, 2, 2, 2], { coordinate_transformation_mode: 'asymmetric' }),
  sized([1, 2], [1, 1, 2, 2, 2, 2, 2, 2], nearest('round_prefer_ceil')),
  sized([1, 2], [1, 1, 1, 1, 2, 2, 2, 2], nearest('floor')),
  sized([1, 2], [1, 2, 2, 2, 2, 2, 2, 2], nearest('ceil')),
]);

// Halfway between two elements, Keys' filter weights them by (4 - a) / 8 and their neighbors by a / 8.
testCases('cubic resizing weights four elements, and replicates the edges', [
  sized([0, 32, 0, 0], [0, 19, 32, 19, 0, -3, 0], { ...linear('align_corners'), mode: 'cubic' }),
  sized([16, 0, 0], [16, 8, 0, -1, 0], { ...linear('align_corners'), mode: 'cubic', cubic_coeff_a: -0.5 }),
]);

// biome-ignore format: a table
testCases('each axis has its own scale or size, and a given scale is used unrounded', [
  ['Resize', [[[1, 2], [3, 4]], null, [2, 1]], [[1, 2], [1, 2], [3, 4], [3, 4]]],
  ['Resize', [[[1, 2], [3, 4]], null, null, intTensor([4])], [[1, 1, 2, 2], [3, 3, 4, 4]], { axes: [-1] }],
  ['Resize@11', [[[0, 2], [4, 6]], [], [], intTensor([3, 3])], [[0, 1, 2], [2, 3, 4], [4, 5, 6]], linear('align_corners')],
  ['Resize', [line, null, [0.625]], [0, 16], linear('asymmetric')],
]);

const doubled = [line, null, [2]];

testRefusals('unsupported resize modes are rejected by name', 'NotSupported', [
  ['Resize@10', doubled, /found opset 10; expected at least 11/],
  ['Resize', doubled, /found the attribute antialias/, { antialias: 1 }],
  ['Resize', doubled, /found the attribute exclude_outside/, { exclude_outside: 1 }],
  ['Resize', doubled, /"not_larger"; expected stretch$/, { keep_aspect_ratio_policy: 'not_larger' }],
  ['Resize', doubled, /found mode "area"; expected nearest, linear, cubic$/, { mode: 'area' }],
  ['Resize', doubled, /"tf_crop_and_resize"/, linear('tf_crop_and_resize')],
]);

testRefusals('resizing an axis to length 0 is rejected', 'ModelInvalid', [
  ['Resize', [line], /found a length of 0 for axis 0/],
  ['Resize', [line, null, [0.2]], /found a length of 0 for axis 0/],
]);
