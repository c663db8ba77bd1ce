// Compares a chat job with transformers: the chat template's tokens for each conversation, and the mean loss over the
// answers of some sequences. PYTHON must have transformers installed.
// Usage: `node --import tsx test/proof/chat/vs-transformers.ts JOB JSONL PYTHON`

import { execFileSync } from 'node:child_process';
import { mkdtemp, readFile, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { readSampleFile, sampleFile } from '@thaw/common/data/sample-file.ts';
import { cacheDirectory } from '@thaw/common/environment/cache-directory.ts';
import { unpackAnnotations } from '@thaw/common/labels/annotations.ts';
import { modalityOf } from '@thaw/common/tasks.ts';
import { prepareJob } from '@thaw/plan/prepare-job.ts';
import { createEngine } from '@thaw/trainer/engine/create-engine.ts';

const [file = '', list = '', python = 'python3'] = process.argv.slice(2);
const jobText = await readFile(file, 'utf8');
const prepared = await prepareJob({
  jobText,
  fileName: path.basename(file),
  baseDir: path.dirname(path.resolve(file)),
  cacheDirectory: cacheDirectory(process.env),
});
const {
  job,
  graph,
  weights,
  manifest,
  dataRoot,
  tokenizer,
  stages: [first],
} = prepared;
const { ids, regions } = manifest.sets.test;
const rows = await Promise.all(
  Array.from({ length: ids.length }, async (_, index) => {
    const bytes = await readSampleFile(sampleFile(manifest, dataRoot, { set: 'test', index }));
    const found = unpackAnnotations(regions?.at(index) as Uint8Array);
    const learned = found.kind === 'mask' ? found.mask : null;
    return { id: ids.at(index) as string, tokens: [...new Int32Array(Uint8Array.from(bytes).buffer)], learned };
  }),
);
const engine = await createEngine({ kind: 'tensorflow', threads: 2, gpus: 0 });
const settings = job.model.preprocessing;
const model = engine.loadModel(graph, weights, modalityOf(job.task).toInput(settings));
const blockSize = 2;
const program = model.stageProgram({
  trainable: first?.trainable.map(({ name }) => name) ?? [],
  seed: 1,
  blockSize,
  microBatch: 1,
  task: job.task,
  loss: job.train.loss,
});
const asked = rows.slice(0, blockSize);
const { losses } = program.evaluate(
  program.features(new Uint8Array(Int32Array.from(asked.flatMap(({ tokens }) => tokens)).buffer)),
  asked.map(({ learned }) => learned ?? 0),
);
const folder = await mkdtemp(path.join(tmpdir(), 'thaw-chat-'));
const told = path.join(folder, 'rows.json');
await writeFile(
  told,
  JSON.stringify({
    rows: rows.map(({ learned, ...row }) => ({ ...row, learned: [...(learned?.classes ?? [])] })),
    list: path.resolve(list),
    model: job.model.source.replace('hf:', ''),
    tokenizer,
    losses: [...losses],
  }),
);
console.log(
  execFileSync(python, [path.join(import.meta.dirname, 'vs_transformers.py'), told])
    .toString()
    .trim(),
);
