// The COCO body keypoints, with the OKS sigmas that COCO measured between people who labeled the same images
// (https://cocodataset.org/#keypoints-eval).

import type { Skeleton } from '@thaw/common/labels/skeleton.ts';

/** The keypoints that have a left and a right version, each with its sigma times ten. */
const sided = { eye: 0.25, ear: 0.35, shoulder: 0.79, elbow: 0.72, wrist: 0.62, hip: 1.07, knee: 0.87, ankle: 0.89 };

const names = ['nose', ...Object.keys(sided).flatMap((part) => [`left_${part}`, `right_${part}`])];

/** Chains of keypoints in which consecutive ones are linked in the skeleton. */
const lines = [
  ...['left', 'right'].flatMap((side) => [
    ['nose', `${side}_eye`, `${side}_ear`, `${side}_shoulder`, `${side}_elbow`, `${side}_wrist`],
    [`${side}_shoulder`, `${side}_hip`, `${side}_knee`, `${side}_ankle`],
  ]),
  ...['eye', 'shoulder', 'hip'].map((part) => [`left_${part}`, `right_${part}`]),
];

export const cocoPerson: Omit<Skeleton, 'mirrored'> = {
  names,
  sigmas: [0.26, ...Object.values(sided).flatMap((one) => [one, one])].map((one) => one / 10),
  links: lines.flatMap((line) =>
    line.slice(1).map((to, i) => [names.indexOf(line[i] ?? ''), names.indexOf(to)] as const),
  ),
};
