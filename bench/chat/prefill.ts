// Single-thread CPU time of SmolLM2 versus transformers in float32: the first prefill of a 100-token prompt in a
// process, a second prefill, and the decoding of one token.

import { cacheDirectory } from '@thaw/common/environment/cache-directory.ts';
import { textModality } from '@thaw/common/modalities/texts/texts.ts';
import { prepareJob } from '@thaw/plan/prepare-job.ts';
import { createEngine } from '@thaw/trainer/engine/create-engine.ts';
import { textPython } from '../../test/support/torch.ts';
import type { BenchmarkOptions, Print } from '../harness/benchmark.ts';
import { requirePython, runScript } from '../harness/peer.ts';
import { cpuMilliseconds } from '../harness/statistics.ts';

const source = 'HuggingFaceTB/SmolLM2-135M-Instruct';
const question = Array.from({ length: 100 }, (_, i) => 1000 + 37 * i);
const written = 20;

export async function benchPrefill(_: BenchmarkOptions, print: Print): Promise<object[]> {
  const jobText = `{task: chat, model: 'hf:${source}', data: 'example:country-chat'}`;
  const places = { fileName: 'job.yaml', baseDir: '.', cacheDirectory: cacheDirectory(process.env) };
  const { graph, weights } = await prepareJob({ jobText, ...places });
  const engine = await createEngine({ kind: 'tensorflow', threads: 1, gpus: 0 });
  const reader = engine.loadModel(graph, weights, textModality.toInput({ tokens: 128 })).generator({ places: 512 });
  const reading = [0, 1].map(() =>
    cpuMilliseconds(() => {
      reader.restart();
      reader.read(question);
    }),
  );
  const writing = cpuMilliseconds(() => {
    for (const token of question.slice(0, written)) reader.read([token]);
  });
  const thaw = [...reading, writing / written].map((milliseconds) => milliseconds / 1000);
  const python = await requirePython(textPython());
  const transformers = await runScript<number[]>(python, 'chat/prefill.py', [
    source,
    JSON.stringify(question),
    String(written),
  ]);
  return Object.entries({ Thaw: thaw, transformers }).map(([library, seconds]) => {
    const [first, again, token] = seconds.map((one) => one.toFixed(3));
    print(`${library}: first prefill ${first} s, second prefill ${again} s, decoding ${token} s/token`);
    return { library, prefillSeconds: seconds.slice(0, 2), tokenSeconds: seconds[2] };
  });
}
