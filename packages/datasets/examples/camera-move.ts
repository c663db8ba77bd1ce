// Simulates camera motion with a crop window that moves over a larger frame. All kinds of moves have the same
// distribution of positions, sizes and tilts, and are centered on the middle of the clip, so no single frame reveals
// the class.

import { createHash } from 'node:crypto';

export interface Footage {
  /** Name of the footage, from which the move's random numbers are derived. */
  readonly name: string;
  readonly width: number;
  readonly height: number;
}

interface Change {
  /** Horizontal shift of the window, in window widths. */
  readonly x?: number;
  readonly y?: number;
  /** Factor by which the window's size changes. */
  readonly zoom?: number;
  readonly degrees?: number;
}

/** The change from the start to the end of a clip, as a function of speed. */
const moves = {
  still: () => ({}),
  'pan-left': (speed) => ({ x: -speed }),
  'pan-right': (speed) => ({ x: speed }),
  'tilt-up': (speed) => ({ y: -speed }),
  'tilt-down': (speed) => ({ y: speed }),
  'zoom-in': (speed) => ({ zoom: 1 / (1 + speed) }),
  'zoom-out': (speed) => ({ zoom: 1 + speed }),
  'roll-left': (speed) => ({ degrees: -70 * speed }),
  'roll-right': (speed) => ({ degrees: 70 * speed }),
} as const satisfies Readonly<Record<string, (speed: number) => Change>>;

export type MoveName = keyof typeof moves;
export const moveNames = Object.keys(moves) as MoveName[];

/** Range of half the window's side, as a fraction of the footage's shorter side. */
const halfWindow = [0.17, 0.22] as const;
/** Maximum distance that a move reaches from the center of its window, as a fraction of the shorter side. */
const reach = 0.44;

/** Returns a deterministic uniform random number generator, seeded by the arguments. */
export function seededUniform(...keys: readonly (string | number)[]): (from: number, to: number) => number {
  let drawn = 0;
  return (from, to) => {
    const digest = createHash('sha256')
      .update([...keys, drawn].join('/'))
      .digest();
    drawn += 1;
    return from + (digest.readUInt32BE(0) / 2 ** 32) * (to - from);
  };
}

/** Returns the ffmpeg filter that crops a clip of `frames` frames to the moving window. */
export function cameraMove(
  { name, width, height }: Footage,
  move: MoveName,
  { frames, number }: { readonly frames: number; readonly number: number },
): string {
  const draw = seededUniform(name, move, number);
  const short = Math.min(width, height);
  const half = draw(...halfWindow) * short;
  const tilted = draw(-10, 10);
  const { x = 0, y = 0, zoom = 1, degrees = 0 }: Change = moves[move](draw(0.4, 0.8));
  const [left, top] = [draw(reach * short, width - reach * short), draw(reach * short, height - reach * short)];
  // Time in the clip, from -0.5 to 0.5.
  const time = `(min(in,${frames - 1})/${frames - 1}-0.5)`;
  const radius = `(${half}*pow(${zoom},${time}))`;
  const angle = `((${tilted}+${degrees}*${time})*PI/180)`;
  const corner = (a: number, b: number): string[] => [
    `'${left}+${x * 2 * half}*${time}+${radius}*(${a}*cos(${angle})-(${b})*sin(${angle}))'`,
    `'${top}+${y * 2 * half}*${time}+${radius}*(${a}*sin(${angle})+(${b})*cos(${angle}))'`,
  ];
  const corners = [corner(-1, -1), corner(1, -1), corner(-1, 1), corner(1, 1)].flat().join(':');
  return `perspective=${corners}:eval=frame:interpolation=linear:sense=source`;
}
