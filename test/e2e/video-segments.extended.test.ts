// Video transformers with several segments through the CLI: training, prediction, embeddings, exports and reuse.

import assert from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import path from 'node:path';
import { after, before, it } from 'node:test';
import { isDeepStrictEqual } from 'node:util';
import { inputShapeOf } from '@thaw/graph/grid.ts';
import { openModelSource } from '@thaw/models/sources/open-model-source.ts';
import { readGraph } from '@thaw/results/read-graph.ts';
import { writeClipModel } from '../support/fixtures/clip-models.ts';
import { writeVideo } from '../support/fixtures/small-video.ts';
import { temporaryFolder } from '../support/fixtures/temporary-folder.ts';
import { aTinyJob, type Fields } from '../support/fixtures/tiny-job.ts';
import { thawOutput } from '../support/thaw-process.ts';
import { trainedTwice } from '../support/trained-twice.ts';

const folder = await temporaryFolder({ after });
const thaw = (...args: string[]) => thawOutput(args, { cwd: folder });

before(async () => {
  await writeClipModel(path.join(folder, 'xclip'), 'X-CLIP');
  await writeClipModel(path.join(folder, 'vjepa'), 'V-JEPA 2');
  const rows = ['path,start,end,label'];
  for (let i = 0; i < 10; i++) {
    await writeVideo(folder, { name: `${i}.mp4`, filter: `drawbox=x=${3 * i}:w=9:color=red:t=fill` });
    rows.push(`${i}.mp4,0,0.8,early`, `${i}.mp4,1.2,2,late`);
  }
  await writeFile(path.join(folder, 'clips.csv'), rows.join('\n'));
});

async function writeJob(name: string, model: Fields, spec: Fields = {}): Promise<string> {
  const fields = { task: 'videoClassification', model, data: { source: 'file:clips.csv', shards: 4 }, ...spec };
  await writeFile(path.join(folder, `${name}.yaml`), aTinyJob({ spec: fields }));
  return `${name}.yaml`;
}

const input = { preset: undefined, frames: 2, size: 24, segments: 2 };
const shapeOf = async (out: string) => inputShapeOf(await readGraph(path.join(folder, out, 'model/graph.json')));

it('a trained X-CLIP can be fine-tuned again with a different number of video segments', async () => {
  const output = { formats: ['safetensors', 'onnx', 'savedModel'] };
  const [report] = await trainedTwice(folder, await writeJob('x', { source: 'file:xclip', input }, { output }), 'x');
  assert.equal(report.stages.length, 2);
  assert.deepEqual(await shapeOf('x'), [4, 24, 24, 3]);
  assert.match(await thaw('predict', 'x', '0.mp4'), /early|late/);
  await thaw('embed', 'x', '0.mp4', '1.mp4', '--out', 'vectors.npy');
  for (const segments of [undefined, 3]) {
    const job = await writeJob('again', { source: 'file:x', input: segments && { preset: undefined, segments } });
    await thaw('run', job, '--out', 'again', '--overwrite');
    assert.deepEqual(await shapeOf('again'), [2 * (segments ?? 2), 24, 24, 3]);
  }
});

for (const source of ['xclip', 'vjepa']) {
  it(`LoRA training on multi-segment videos changes only the query and value weights of the ${source} backbone`, async () => {
    const model = { source: `file:${source}`, input, adapters: { rank: 2 } };
    const train = { schedule: { stages: [{ name: 'lora', trainable: ['head/**', 'adapters'], epochs: 2 }] } };
    await thaw('run', await writeJob('lora', model, { train, output: { weights: 'last' } }), '--out', `${source}-lora`);
    const open = (name: string) =>
      openModelSource(`file:${name}`, { baseDirectory: folder, frames: 2, inputShape: [2, 24, 24, 3] });
    const [pretrained, merged] = [await open(source), await open(`${source}-lora`)];
    const changed = [...pretrained.weights].filter(
      ([name, { data }]) => !isDeepStrictEqual([...data], [...(merged.weights.get(name)?.data ?? [])]),
    );
    // All frames enter X-CLIP's first block with the same class token, so their attention there ignores the queries.
    const names = [...pretrained.weights.keys()].filter((name) => !name.includes('block_0_message_query'));
    const adapted = names.filter((name) => /_(query|value)\/kernel$/.test(name));
    assert.ok(adapted.length >= 4);
    assert.deepEqual(
      changed.map(([name]) => name),
      adapted,
    );
  });
}
