// The fingerprint of a decoded image or clip (ADR 55): a small thumbnail, and for a clip how each region changes over time and a color histogram.
// The arithmetic is exact or rounded by IEEE 754, so every trainer computes the same bytes. Pure.

/** [frames, height, width, 3] for a clip, and [height, width, 3] for an image. */
export type PixelShape = readonly number[];

/** Cells per side of the thumbnail's gray levels, of its two color differences, and of each phase of the motion. */
const sides = { gray: 12, color: 4, motion: 6 };
const phases = 4;
/** The frames and the pixels per side that are read, so that the time does not depend on the sample's size. */
const reads = { clip: { frames: 8, side: 48 }, image: { frames: 1, side: 96 } };

const [grayCells, colorCells, motionCells] = [sides.gray ** 2, sides.color ** 2, sides.motion ** 2];
/** The values of a print that describe the scene. Those of the motion follow. */
export const sceneValues = grayCells + 2 * colorCells;

/** The values of a clip's print that describe the scene and its motion. The histogram follows. */
export const copyValues = sceneValues + phases * motionCells;

/** The histogram divides the gray levels evenly, and each color difference at these levels. Most colors are nearly gray. */
const [grayBins, colorEdges] = [4, [-24, -8, 0, 8, 24]];
const colorBins = colorEdges.length + 1;
const histogramBins = grayBins * colorBins ** 2;
const colorBinByLevel = Uint8Array.from({ length: 512 }, (_, i) => colorEdges.filter((edge) => i - 256 >= edge).length);

/** A long video has the fingerprints of this many evenly spaced windows. */
export const windowsPerVideoMax = 8;

/** Version of the fingerprints, for cache keys and for the records of trained models. */
export const printRules = 'prints 2';

export function printBytesOf(shape: PixelShape): number {
  return shape.length > 3 ? copyValues + histogramBins : sceneValues;
}

/** Returns signed levels. Each channel has a mean of zero, and so has each cell's motion. The histogram has square roots. */
export function pixelPrint(pixels: Uint8Array, shape: PixelShape): Int8Array {
  const { gray, red, blue, byPhase, histogram } = cellMeans(pixels, shape);
  const changeOf = (phase: Float64Array) => phase.map((level, cell) => level - (gray[cell] as number));
  const values = [
    ...centered([...gray]),
    ...[red, blue].flatMap((color) => centered(shrunk(color, sides.color))),
    ...(shape.length > 3 ? byPhase.flatMap((phase) => shrunk(changeOf(phase), sides.motion)) : []),
  ];
  // Brightness and contrast differ between copies, so each print uses the whole range.
  const largest = Math.max(...values.map(Math.abs));
  const print = new Int8Array(printBytesOf(shape));
  if (largest < blankLevelsMax) return print;
  print.set(values.map((value) => Math.round((127 * value) / largest)));
  const most = Math.max(...histogram);
  if (shape.length > 3)
    print.set(
      Array.from(histogram, (count) => Math.round(127 * Math.sqrt(count / most))),
      copyValues,
    );
  return print;
}

/** Sums of quarter levels for each cell, which are integers. */
interface Sums {
  readonly gray: Int32Array;
  readonly red: Int32Array;
  readonly blue: Int32Array;
  readonly histogram: Int32Array;
}

function cellMeans(pixels: Uint8Array, shape: PixelShape) {
  const [, width = 1, height = 1, frames = 1] = shape.toReversed();
  const { frames: read, side } = reads[shape.length > 3 ? 'clip' : 'image'];
  const cells = () => new Int32Array(grayCells);
  const shared = { red: cells(), blue: cells(), histogram: new Int32Array(histogramBins) };
  const byPhase = Array.from({ length: phases }, (): Sums => ({ gray: cells(), ...shared }));
  const [rows, columns] = [spread(height, side), Int32Array.from(spread(width, side))];
  for (const [i, frame] of spread(frames, read).entries()) {
    const sums = byPhase[Math.floor((i * phases) / read)] as Sums;
    for (let row = 0; row < side; row++) {
      const start = 3 * (frame * height + (rows[row] as number)) * width;
      addRow(sums, Math.floor((row * sides.gray) / side) * sides.gray, pixels.subarray(start), columns);
    }
  }
  const means = (sums: Int32Array, factor = 1) =>
    new Float64Array(sums).map((sum) => (factor * grayCells * sum) / (4 * read * side * side));
  return {
    gray: means(cells().map((_, cell) => byPhase.reduce((sum, { gray }) => sum + (gray[cell] as number), 0))),
    red: means(shared.red),
    blue: means(shared.blue),
    byPhase: byPhase.map(({ gray }) => means(gray, phases)),
    histogram: shared.histogram,
  };
}

function addRow({ gray, red, blue, histogram }: Sums, firstCell: number, row: Uint8Array, columns: Int32Array): void {
  const perCell = columns.length / sides.gray;
  for (let column = 0; column < columns.length; column++) {
    const at = 3 * (columns[column] as number);
    const r = row[at] as number;
    const b = row[at + 2] as number;
    const level = r + 2 * (row[at + 1] as number) + b;
    const cell = firstCell + ((column / perCell) | 0);
    (gray[cell] as number) += level;
    (red[cell] as number) += 4 * r - level;
    (blue[cell] as number) += 4 * b - level;
    const redBin = colorBinByLevel[((4 * r - level) >> 2) + 256] as number;
    const blueBin = colorBinByLevel[((4 * b - level) >> 2) + 256] as number;
    (histogram[(((level * grayBins) >> 10) * colorBins + redBin) * colorBins + blueBin] as number) += 1;
  }
}

/** Blank samples would all match each other. */
const blankLevelsMax = 4;

/** Whether most neighboring cells differ. Plain shapes on a flat background resemble each other by chance. */
export function isDetailed(print: Int8Array): boolean {
  const differs = (level: number, i: number) => i % sides.gray > 0 && Math.abs(level - (print[i - 1] as number)) > 1;
  return print.subarray(0, grayCells).reduce((count, level, i) => count + Number(differs(level, i)), 0) > grayCells / 2;
}

/** Returns the print of the horizontally flipped sample. */
export function mirrored(print: Int8Array): Int8Array {
  return print.map((value, i) => {
    if (i >= copyValues) return value;
    const [start, side] =
      i < grayCells ? [0, sides.gray] : i < sceneValues ? [grayCells, sides.color] : [sceneValues, sides.motion];
    return print[i + side - 1 - 2 * ((i - start) % side)] as number;
  });
}

function spread(length: number, count: number): number[] {
  return Array.from({ length: count }, (_, i) => Math.floor(((i + 0.5) * length) / count));
}

function shrunk(cells: Float64Array, side: number): number[] {
  const [means, factor] = [new Array<number>(side * side).fill(0), sides.gray / side];
  for (const [i, value] of cells.entries()) {
    const cell = Math.floor(i / sides.gray / factor) * side + Math.floor((i % sides.gray) / factor);
    (means[cell] as number) += value / factor ** 2;
  }
  return means;
}

function centered(values: readonly number[]): number[] {
  const mean = values.reduce((sum, value) => sum + value, 0) / values.length;
  return values.map((value) => value - mean);
}
