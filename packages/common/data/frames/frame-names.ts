// Recognizes the extracted frames of a video by their file names, such as img_00001.jpg.

export interface FrameName {
  readonly name: string;
  /** The name with `*` in place of the number. The frames of one sequence share it. */
  readonly pattern: string;
  readonly number: number;
}

const numbered = /^([^.].*?)??(\d+)(\.(?:jpe?g|png))$/i;
/** Optical flow is often extracted into the same folder as the RGB frames. */
const opticalFlow = /^(flow|[xyuv]_)/i;

/** Returns null if the name is not that of a numbered JPEG or PNG file. */
export function parseFrameName(name: string): FrameName | null {
  const [, prefix = '', digits, extension] = numbered.exec(name) ?? [];
  return digits === undefined ? null : { name, pattern: `${prefix}*${extension}`, number: Number(digits) };
}

/**
 * Returns the frames among the file names of one folder, in numerical order: the longest sequence that is not optical
 * flow. Returns an empty array if no sequence has two frames.
 */
export function framesAmong(names: Iterable<string>): FrameName[] {
  const sequences = new Map<string, FrameName[]>();
  for (const name of names) {
    const frame = parseFrameName(name);
    if (frame && !sequences.get(frame.pattern)?.push(frame)) sequences.set(frame.pattern, [frame]);
  }
  const isFlow = (pattern: string): number => Number(opticalFlow.test(pattern));
  const [first] = [...sequences]
    .filter(([, frames]) => frames.length > 1)
    .sort(([a, ofA], [b, ofB]) => isFlow(a) - isFlow(b) || ofB.length - ofA.length || (a < b ? -1 : 1));
  return first?.[1].sort((a, b) => a.number - b.number || (a.name < b.name ? -1 : 1)) ?? [];
}
