// The points of a body in COCO, with the sigmas that it measured between people who labelled the same pictures
// (https://cocodataset.org/#keypoints-eval).

import type { Skeleton } from '@thaw/common/data/skeleton.ts';

/** The points that a body has on both sides, each with ten times its sigma. */
const sided = { eye: 0.25, ear: 0.35, shoulder: 0.79, elbow: 0.72, wrist: 0.62, hip: 1.07, knee: 0.87, ankle: 0.89 };

const names = ['nose', ...Object.keys(sided).flatMap((part) => [`left_${part}`, `right_${part}`])];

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
