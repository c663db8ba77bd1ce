// Single-thread CPU time of SmolLM2 versus transformers in float32: the first prefill of a 100-token prompt in a
// process, a second prefill, and the decoding of one token.
// Usage: `node --import tsx bench/chat/prefill.ts`

import { cacheDirectory } from '@thaw/common/environment/cache-directory.ts';
import { textModality } from '@thaw/common/modalities/texts/texts.ts';
import { prepareJob } from '@thaw/plan/prepare-job.ts';
import { createEngine } from '@thaw/trainer/engine/create-engine.ts';
import { textPython } from '../../test/support/torch.ts';

const source = 'HuggingFaceTB/SmolLM2-135M-Instruct';
const question = Array.from({ length: 100 }, (_, i) => 1000 + 37 * i);
const written = 20;
const peer = `
import json, sys, time, torch, transformers
torch.set_num_threads(1)
torch.set_grad_enabled(False)
model = transformers.AutoModelForCausalLM.from_pretrained(sys.argv[1], dtype=torch.float32)
question, times = json.loads(sys.argv[2]), []
for _ in range(2):
    begun = time.process_time()
    kept = model(torch.tensor([question]), logits_to_keep=1).past_key_values
    times.append(time.process_time() - begun)
begun = time.process_time()
for token in question[:${written}]:
    model(torch.tensor([[token]]), past_key_values=kept)
print(json.dumps([*times, (time.process_time() - begun) / ${written}]))`;

const jobText = `{task: chat, model: 'hf:${source}', data: 'example:country-chat'}`;
const places = { fileName: 'job.yaml', baseDir: '.', cacheDirectory: cacheDirectory(process.env) };
const { graph, weights } = await prepareJob({ jobText, ...places });
const engine = await createEngine({ kind: 'tensorflow', threads: 1, gpus: 0 });
const reader = engine.loadModel(graph, weights, textModality.toInput({ tokens: 128 })).generator({ places: 512 });
const reading = [0, 1].map(() =>
  secondsOf(() => {
    reader.restart();
    reader.read(question);
  }),
);
const writing = secondsOf(() => {
  for (const token of question.slice(0, written)) reader.read([token]);
});
say('Thaw', [...reading, writing / written]);
const python = await textPython();
if (typeof python === 'string') throw new Error(python);
say('transformers', JSON.parse(await python.run('-c', [peer, source, JSON.stringify(question)])));

function secondsOf(work: () => void): number {
  const before = process.cpuUsage();
  work();
  const { user, system } = process.cpuUsage(before);
  return (user + system) / 1e6;
}

function say(who: string, times: readonly number[]): void {
  const [first, again, token] = times.map((seconds) => seconds.toFixed(3));
  process.stdout.write(`${who}: first prefill ${first} s, second prefill ${again} s, decoding ${token} s/token\n`);
}
