// Video transformers with several segments, compared with the same model on each segment alone.

import assert from 'node:assert/strict';
import path from 'node:path';
import { after, before, describe, it } from 'node:test';
import * as tf from '@tensorflow/tfjs-core';
import '@tensorflow/tfjs-backend-cpu';
import { openModelSource } from '@thaw/models/sources/open-model-source.ts';
import { clipModelNames, writeClipModel } from '../../test/support/fixtures/clip-models.ts';
import { temporaryFolder } from '../../test/support/fixtures/temporary-folder.ts';
import { caseValues, layerOutput } from '../../test/support/layer-gradients.ts';
import { relativeDistance } from '../../test/support/tensor-distance.ts';
import type { Graph } from './graph.ts';
import { inputShapeOf } from './grid.ts';
import { withSegments } from './segments.ts';
import { blocksOf } from './stages/blocks.ts';

const folder = await temporaryFolder({ after });

for (const name of clipModelNames) {
  describe(name, () => {
    let graph: Graph;
    before(async () => {
      await tf.setBackend('cpu');
      await writeClipModel(path.join(folder, name), name);
      ({ graph } = await openModelSource(`file:${name}`, {
        baseDirectory: folder,
        frames: 4,
        inputShape: [4, 8, 16, 3],
      }));
    });

    it('a video transformer gives each clip the same features, whether clips are passed together or alone', () => {
      const segmented = { name, kinds: [], graph: withSegments(graph, { from: 1, to: 2 }) };
      assert.deepEqual(inputShapeOf(segmented.graph), [8, 8, 16, 3]);
      const { input, weights } = caseValues(segmented);
      const alone = { data: input.data, shape: [2 * (input.shape[0] as number), ...inputShapeOf(graph)] };
      const expected = layerOutput({ ...segmented, graph }, { input: alone, weights }).get('output') ?? [];
      const found = layerOutput(segmented, { input, weights }).get('output') ?? [];
      assert.ok(relativeDistance(found, expected) < 1e-5);
    });

    it("a video transformer's weights and blocks do not depend on how many clips it reads per video", () => {
      const [two, three] = [2, 3].map((to) => withSegments(graph, { from: 1, to })) as [Graph, Graph];
      const weightsOf = ({ layers }: Graph) => layers.flatMap(({ weights }) => weights);
      assert.deepEqual(weightsOf(two), weightsOf(graph));
      assert.deepEqual(blocksOf(two), blocksOf(graph));
      assert.deepEqual(
        blocksOf(two)
          .map((block) => block.name)
          .slice(-2),
        ['block_0', 'block_1'],
      );
      assert.deepEqual(withSegments(three, { from: 3, to: 2 }), two);
      assert.equal(withSegments(graph, { from: 1, to: 1 }), graph);
    });
  });
}
