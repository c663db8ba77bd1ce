// Finds classes that a flip turns into each other, such as point_left and point_right, by their English names.

export type FlipAxis = 'horizontal' | 'vertical';

type Pair = readonly [string, string];

/** Any flip reverses a rotation. */
const rotations: readonly Pair[] = [
  ['clockwise', 'counterclockwise'],
  ['cw', 'ccw'],
];

const opposites: Readonly<Record<FlipAxis, readonly Pair[]>> = {
  horizontal: [['left', 'right'], ...rotations],
  vertical: [['up', 'down'], ['top', 'bottom'], ['upper', 'lower'], ['above', 'below'], ...rotations],
};

/** Returns the pairs of names that differ only in opposite directions along the axis. */
export function mirroredClasses(names: readonly string[], axis: FlipAxis): Pair[] {
  const oppositeOf = new Map(
    opposites[axis].flatMap(([one, other]): Pair[] => [
      [one, other],
      [other, one],
    ]),
  );
  const earlierNames = new Map<string, string>();
  const pairs: Pair[] = [];
  for (const name of names) {
    const words = wordsOf(name);
    if (!words.some((word) => oppositeOf.has(word))) continue;
    const partner = earlierNames.get(words.map((word) => oppositeOf.get(word) ?? word).join(' '));
    if (partner !== undefined) pairs.push([partner, name]);
    earlierNames.set(words.join(' '), name);
  }
  return pairs;
}

/**
 * Splits a name into lowercase words, without numbers such as the class index in 03_left. Directions are also split off
 * compounds such as "swipeleft". That is harmless for "bright", because a match needs the opposite name too.
 */
function wordsOf(name: string): string[] {
  const spaced = name
    .replace(/(\p{Ll})(\p{Lu})/gu, '$1 $2')
    .toLowerCase()
    .replace(/clock\P{L}wise/gu, 'clockwise')
    .replace(/(counter|anti)\P{L}?clockwise/gu, 'counterclockwise')
    // The first alternatives keep words whole that only look like opposites.
    .replace(/copyright|copyleft|upright|downright|upper|left|right|up|down|(counter)?clockwise/g, ' $& ');
  return spaced.match(/\p{L}+/gu) ?? [];
}

/** Warns once for each axis along which the job flips classes into each other. */
export function mirroredClassWarnings(names: readonly string[], axes: readonly FlipAxis[]): string[] {
  return [...new Set(axes)].flatMap((axis) => {
    const pairs = mirroredClasses(names, axis);
    const example = pairs[0]?.map((name) => JSON.stringify(name)).join(' and ');
    if (example === undefined) return [];
    const count = pairs.length > 1 ? ` (one of ${pairs.length} such pairs)` : '';
    return [
      `data.augment has a ${axis} flip, but ${example} seem to mirror each other${count}, so flipped samples get ` +
        'the wrong label; remove the flip',
    ];
  });
}
