// The mask color palette of Pascal VOC and CVAT, as 0xRRGGBB.

/** The "void" color that Pascal VOC draws around objects. */
export const voidColor = 0xe0e0c0;

/**
 * Returns Pascal VOC's color for a class index: its lowest three bits are the highest bits of red, green and blue, and
 * so on.
 */
export function vocColor(number: number): number {
  let color = 0;
  for (let [rest, bit] = [number, 7]; rest > 0; [rest, bit] = [rest >> 3, bit - 1])
    for (const channel of [0, 1, 2]) color |= ((rest >> channel) & 1) << (bit + 8 * (2 - channel));
  return color;
}
