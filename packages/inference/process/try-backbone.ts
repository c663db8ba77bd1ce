// One trial of the compilation check before inference: the backbone on a block of the user's samples.

import { createEngine } from '@thaw/engine/create-engine.ts';
import { upToEmbedding, wholePrefix } from '@thaw/graph/embedding-output.ts';
import { modalityOf } from '@thaw/tasks/tasks.ts';
import type { Trial } from '@thaw/training/compile-check/choose-mode.ts';
import { forwardQuantity } from '@thaw/training/compile-check/quantities.ts';
import { withoutRepeatedBlocks } from '@thaw/training/compile-check/short-model.ts';
import { repeated } from '@thaw/training/compile-check/try-program.ts';
import type { BareModel, SampleInput } from './messages.ts';
import { withContent } from './read-sample-input.ts';
import { openSizedModels } from './sized-models.ts';

/** An unreadable sample leaves its row blank. Throws EngineUnavailable if repeated runs differ. */
export async function tryBackbone(given: BareModel, samples: readonly SampleInput[]): Promise<Trial> {
  const { graph, weights, task, preprocessing, gpus = 0, compileMode } = given;
  const engine = await createEngine({ kind: given.engine, threads: 1, gpus, compileMode });
  const models = await openSizedModels(
    engine.loadModel(graph, weights, modalityOf(task).toInput(preprocessing)),
    given,
  );
  const { model, blockSize, reader } = models.usual;
  const input = new Uint8Array(blockSize * reader.rowBytes);
  for (const [row, sample] of samples.entries()) {
    const read = await withContent(models, sample, (bytes, timeRange) => models.read({ bytes, timeRange }));
    if (typeof read !== 'string') input.set(read.bytes, row * reader.rowBytes);
  }
  const short = withoutRepeatedBlocks(graph, () => null);
  const last = short.layers.findLast(({ path }) => path.startsWith('backbone/'));
  const targets = [wholePrefix(upToEmbedding(short, last?.path ?? short.output))];
  const program = model.onGraph(short).prefixProgram({ from: null, targets, blockSize });
  const features = repeated(model, 'features', () => program.run(input)[0] as Float32Array);
  return { gpu: engine.engineClass.gpu, quantities: [forwardQuantity('features', features)] };
}
