// Draws a front view of a jointed doll with a random pose and clothes, and its 17 COCO body keypoints. Deterministic:
// the same random stream gives the same bytes on every machine.

import type { Keypoint } from '@thaw/common/labels/label.ts';
import type { RandomStream } from '@thaw/common/random/stream.ts';
import { uniformBetween } from '@thaw/tasks/modalities/images/augmentation/sample-view.ts';
import { cocoPerson } from '../formats/annotations/keypoints/coco-person.ts';
import type { RgbaImage } from './scene.ts';

/** Height and width of the image. All lengths below are in pixels of this image. */
const side = 256;

type Position = readonly [x: number, y: number];
type Color = readonly [red: number, green: number, blue: number];

/** A line with round ends. */
interface Stroke {
  readonly from: Position;
  readonly to: Position;
  readonly radius: number;
  readonly color: Color;
}

const dark: Color = [30, 25, 25];

export function drawDoll(stream: RandomStream): RgbaImage {
  const joints = jointsOf(stream);
  const at = (name: string): Position => joints.get(name) as Position;
  const pixels = new Uint8Array(side * side * 4);
  for (const part of partsOf(at, stream)) {
    for (const stroke of part) paint(pixels, { ...stroke, radius: stroke.radius + 1.2, color: dark });
    for (const stroke of part) paint(pixels, stroke);
  }
  return { width: side, height: side, pixels, points: cocoPerson.names.map((name): Keypoint => [...at(name), 1]) };
}

/** Returns the position at a distance and angle from another. 0 degrees points down, and 90 degrees to the right. */
function step([x, y]: Position, length: number, degrees: number): Position {
  return [x + length * Math.sin((degrees * Math.PI) / 180), y + length * Math.cos((degrees * Math.PI) / 180)];
}

/** Returns the joint positions by name. The doll faces the viewer, so its left side is on the right of the image. */
function jointsOf(stream: RandomStream): ReadonlyMap<string, Position> {
  const uniform = (low: number, high: number): number => uniformBetween(stream, [low, high]);
  const pelvis: Position = [side / 2, 142];
  const lean = uniform(-15, 15);
  const neck = step(pelvis, uniform(54, 62), 180 + lean);
  const nod = lean + uniform(-20, 20);
  const head = step(neck, 28, 180 + nod);
  const joints = new Map(Object.entries({ pelvis, neck, head, nose: step(head, 4, nod) }));
  for (const [name, out] of Object.entries({ left: 1, right: -1 })) {
    const [arm, leg] = [out * uniform(10, 140), out * uniform(-5, 50)];
    const [shoulder, hip] = [step(neck, 23, lean + out * 82), step(pelvis, 13, lean + out * 90)];
    const [elbow, knee] = [step(shoulder, uniform(34, 40), lean + arm), step(hip, uniform(46, 52), leg)];
    const wrist = step(elbow, uniform(30, 36), lean + arm + uniform(-100, 100));
    const ankle = step(knee, uniform(42, 48), leg + out * uniform(-55, 20));
    const [eye, ear] = [step(head, 9, nod + out * 120), step(head, 19, nod + out * 90)];
    for (const [part, position] of Object.entries({ eye, ear, shoulder, elbow, wrist, hip, knee, ankle }))
      joints.set(`${name}_${part}`, position);
  }
  return joints;
}

/** Returns the body parts from back to front. The strokes of a part share one dark outline. */
function partsOf(at: (name: string) => Position, stream: RandomStream): Stroke[][] {
  const cloth = (): Color => [40 + stream.below(216), 40 + stream.below(216), 40 + stream.below(216)];
  const tone = uniformBetween(stream, [0.45, 1]);
  const skin: Color = [255 * tone, 205 * tone, 165 * tone];
  const [shirt, trousers, shoes] = [cloth(), cloth(), cloth()];
  const [forearm, shin] = [stream.uniform() < 0.5 ? shirt : skin, stream.uniform() < 0.7 ? trousers : skin];
  const build = uniformBetween(stream, [0.8, 1.25]);
  const line = (from: string, to: string, radius: number, color: Color): Stroke => ({
    from: at(from),
    to: at(to),
    radius,
    color,
  });
  const dot = (joint: string, radius: number, color: Color): Stroke => line(joint, joint, radius, color);
  const both = (part: (of: (joint: string) => string) => Stroke[]): Stroke[][] =>
    ['left', 'right'].map((name) => part((joint) => `${name}_${joint}`));
  return [
    ...both((of) => [
      line(of('knee'), of('ankle'), 6.5 * build, shin),
      line(of('hip'), of('knee'), 9 * build, trousers),
    ]),
    ...both((of) => [dot(of('ankle'), 8.5, shoes)]),
    [
      line('neck', 'head', 6, skin),
      line('left_hip', 'right_hip', 10 * build, trousers),
      ...both((of) => [line(of('shoulder'), of('hip'), 7, shirt), line(of('shoulder'), 'pelvis', 9, shirt)]).flat(),
      line('left_shoulder', 'right_shoulder', 8, shirt),
      line('neck', 'pelvis', 8, shirt),
    ],
    [dot('left_ear', 4.5, skin), dot('right_ear', 4.5, skin), dot('head', 18, skin)],
    [dot('left_eye', 1.8, dark), dot('right_eye', 1.8, dark), dot('nose', 1.8, [200 * tone, 110 * tone, 90 * tone])],
    ...both((of) => [
      line(of('elbow'), of('wrist'), 5 * build, forearm),
      line(of('shoulder'), of('elbow'), 6.5 * build, shirt),
      dot(of('wrist'), 6.5, skin),
    ]),
  ];
}

/** Alpha-blends an antialiased stroke over the image. */
function paint(pixels: Uint8Array, { from, to, radius, color }: Stroke): void {
  const range = (axis: 0 | 1): readonly [number, number] => [
    Math.max(0, Math.floor(Math.min(from[axis], to[axis]) - radius - 1)),
    Math.min(side, Math.ceil(Math.max(from[axis], to[axis]) + radius + 1)),
  ];
  const [[left, right], [top, bottom]] = [range(0), range(1)];
  const [dx, dy] = [to[0] - from[0], to[1] - from[1]];
  for (let row = top; row < bottom; row++) {
    for (let column = left; column < right; column++) {
      const [x, y] = [column + 0.5 - from[0], row + 0.5 - from[1]];
      const along = Math.min(1, Math.max(0, (x * dx + y * dy) / (dx ** 2 + dy ** 2 || 1)));
      const coverage = Math.min(1, radius + 0.5 - Math.sqrt((x - along * dx) ** 2 + (y - along * dy) ** 2));
      if (coverage <= 0) continue;
      const at = 4 * (row * side + column);
      const backgroundAlpha = ((1 - coverage) * (pixels[at + 3] as number)) / 255;
      for (let c = 0; c < 3; c++)
        pixels[at + c] = Math.round(
          (coverage * (color[c] as number) + backgroundAlpha * (pixels[at + c] as number)) /
            (coverage + backgroundAlpha),
        );
      pixels[at + 3] = Math.round(255 * (coverage + backgroundAlpha));
    }
  }
}
