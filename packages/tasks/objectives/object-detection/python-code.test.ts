import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { describe, it } from 'node:test';
import { identityAffine } from '@thaw/common/labels/affine.ts';
import { type InstanceMask, isInMask, maskArea } from '@thaw/common/labels/instance-mask.ts';
import { keyedStream } from '@thaw/common/random/stream.ts';
import { decodeInstanceMasks } from '../instance-segmentation/decode-masks.ts';
import { maskPythonCode } from '../instance-segmentation/instance-segmentation.ts';
import { maskChannels } from '../instance-segmentation/mask-targets.ts';
import { decodeKeypoints } from '../keypoints/decode-keypoints.ts';
import { keypointPythonCode } from '../keypoints/keypoints.ts';
import type { PredictionContext } from '../objective.ts';
import { decodeBoxes, type ObjectDecoder } from './predictions.ts';
import { boxPythonCode, queryPythonCode, votingPythonCode } from './python-code.ts';

const hasNumpy = (() => {
  try {
    execFileSync('python3', ['-c', 'import numpy'], { stdio: 'ignore' });
    return true;
  } catch {
    return false;
  }
})();

const grid = { height: 9, width: 12 };
const size = { height: 70, width: 100 };
const names = ['cat', 'dog', 'emu'];
const skeleton = { names: ['nose', 'tail'], mirrored: [0, 1], sigmas: [1, 1], links: [] };
const seen = { grid, size, skeleton, placement: { ...size, map: identityAffine } } as unknown as PredictionContext;

interface Asking {
  readonly find: ObjectDecoder;
  /** The number of extra channels per cell. */
  readonly more?: number;
  readonly argument?: string;
}

/**
 * Decodes one random output in Thaw and in Python, compares classes, scores and boxes, and returns both sets of
 * objects.
 */
function askBoth(code: string, { find, more = 0, argument = '' }: Asking) {
  const stream = keyedStream(3, 'initialise', 'answers');
  const numbers = 7 + more;
  const answer = Float32Array.from({ length: grid.height * grid.width * numbers }, (_, i) =>
    i % numbers < 3 ? 8 * stream.uniform() - 3 : (i % numbers < 7 ? 2 : 3) * stream.uniform() - 1,
  );
  const ask = `${code}
import json, sys
output = np.array(json.load(sys.stdin)).reshape(${grid.height}, ${grid.width}, -1)
print(json.dumps(objects(output, ${JSON.stringify(names)}${argument}), default=np.ndarray.tolist))`;
  const found = JSON.parse(
    execFileSync('python3', ['-c', ask], { input: JSON.stringify([...answer]), encoding: 'utf8', maxBuffer: 2 ** 26 }),
  ) as [string, number, number[], number[][]][];
  const known = find(answer, seen, 0.4);
  assert.ok(known.length > 5, `${known.length} boxes`);
  assert.equal(found.length, known.length);
  return known.map((object, i) => {
    const [name, score, box, rest] = found[i] as (typeof found)[number];
    assert.equal(name, names[object.label]);
    const shares = object.edges.map((edge, at) => edge / (at % 2 === 0 ? size.width : size.height));
    assertNear([score, ...box], [object.score, ...shares], 1e-5);
    return { object, rest };
  });
}

function assertNear(found: readonly number[], expected: readonly number[], tolerance: number): void {
  assert.equal(found.length, expected.length);
  assert.ok(
    found.every((one, i) => Math.abs(one - (expected[i] as number)) < tolerance),
    `${found}; expected ${expected}`,
  );
}

describe("the model card's Python reimplementation of the decoder", {
  skip: !hasNumpy && 'python3 has no numpy',
}, () => {
  it('decodes the same boxes as the TypeScript decoder', () => void askBoth(boxPythonCode, { find: decodeBoxes }));

  it('decodes the same boxes as the TypeScript decoder when box voting is enabled', () => {
    const voting = { ...seen, grid: { ...grid, decoding: 'voting' } } as const;
    askBoth(votingPythonCode, { find: (output, _, scoreMin) => decodeBoxes(output, voting, scoreMin) });
  });

  it('decodes the same boxes as the TypeScript decoder from DETR-style object queries', () => {
    const queries = { ...seen, grid: { height: 1, width: grid.height * grid.width, decoding: 'queries' } } as const;
    askBoth(queryPythonCode, { find: (output, _, scoreMin) => decodeBoxes(output, queries, scoreMin), more: 1 });
  });

  it('decodes the same keypoints as the TypeScript decoder', () => {
    for (const { object, rest } of askBoth(keypointPythonCode, { find: decodeKeypoints, more: 10 })) {
      const inPixels = rest.flatMap(([x = 0, y = 0, score = 0]) => [x * size.width, y * size.height, score]);
      assertNear(inPixels, object.pose?.points.flat() ?? [], 0.006);
    }
  });

  it('decodes the same instance masks as the TypeScript decoder', () => {
    const argument = `, (${size.height}, ${size.width})`;
    const both = askBoth(maskPythonCode, { find: decodeInstanceMasks, more: maskChannels.outputs, argument });
    assert.ok(both.some(({ object }) => maskArea(object.instanceMask as InstanceMask) > 100));
    for (const { object, rest } of both)
      assert.deepEqual(
        rest,
        rest.map((row, y) => row.map((_, x) => isInMask(object.instanceMask as InstanceMask, x, y))),
      );
  });
});
