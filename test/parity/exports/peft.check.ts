// Checks that Thaw's adapters work in PEFT, and that Thaw can continue training PEFT's. It compares the logits of the
// base model plus adapters with those of the merged model. Takes a few minutes.
// Usage: `node --import tsx test/parity/exports/peft.check.ts [PATTERN]`

import assert from 'node:assert/strict';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { writeFamilyJob } from '../../support/fixtures/synthetic-family.ts';
import { aTinyJob, type Fields } from '../../support/fixtures/tiny-job.ts';
import { writeTinyEncoder } from '../../support/fixtures/tiny-pairs.ts';
import { textChanges, textClassChanges, writeTinyTexts } from '../../support/fixtures/tiny-texts.ts';
import { hubFolder } from '../../support/hub-logits.ts';
import { thawOutput } from '../../support/thaw-process.ts';
import { peftPython } from '../../support/torch.ts';

const apartMax = 1e-3;

interface Case {
  readonly what: string;
  /** The transformers class or the timm architecture name. */
  readonly kind: string;
  /** A folder created by this script, or a Hub model as `hf:NAME`. */
  readonly source: string;
  readonly spec: Fields;
  readonly adapters: Fields;
  readonly stages?: readonly Fields[];
}

const stages = [{ name: 'adapters', steps: 6, learningRate: 0.02 }];
/** A negligible learning rate, so that the exported adapters equal the imported ones. */
const still = [{ name: 'still', steps: 1, learningRate: 1e-12 }];
const [gpt, bert] = ['GPT2LMHeadModel', 'DistilBertForSequenceClassification'];
const ofRoberta = { ...textClassChanges, model: { ...(textClassChanges.model as Fields), source: 'file:roberta' } };
const images = (source: string, format: string): Fields => ({
  model: { source, input: { preset: undefined, size: 64, resize: 'squash' }, head: undefined },
  output: { formats: [format] },
});
const ofTimm = (what: string, kind: string): Case => ({ what, kind, source: `hf:timm/${kind}`, spec: images(`hf:timm/${kind}`, 'timm'), adapters: { rank: 4 } }); // biome-ignore format: one case
const ofTransformers = (what: string, kind: string, source: string): Case => ({
  what,
  kind,
  source,
  adapters: { rank: 2 },
  spec: { model: { source, input: undefined, head: undefined } },
});
const cases: readonly Case[] = [
  { what: 'queries and values of GPT-2', kind: gpt, source: 'gpt', spec: textChanges, adapters: { rank: 3 } },
  {
    what: 'the entire last block of GPT-2',
    kind: gpt,
    source: 'gpt',
    spec: textChanges,
    adapters: { rank: 2, layers: ['last(1)'] },
  },
  { what: 'DistilBERT and a new head', kind: bert, source: 'bert', spec: textClassChanges, adapters: { rank: 2 } },
  {
    what: 'RoBERTa, whose head has two layers',
    kind: 'RobertaForSequenceClassification',
    source: 'roberta',
    spec: ofRoberta,
    adapters: { rank: 2 },
  },
  {
    what: 'DistilBERT and a fully trained layer',
    kind: bert,
    source: 'bert',
    spec: textClassChanges,
    adapters: { rank: 2 },
    stages: [{ ...stages[0], trainable: ['adapters', 'head/**', 'backbone/block_1_mlp1'] }],
  },
  ofTimm("convolutions of timm's ResNet18", 'resnet18.a1_in1k'),
  ofTimm("queries and values of timm's ViT, at another size", 'vit_tiny_patch16_224.augreg_in21k_ft_in1k'),
  {
    what: "transformers' Swin",
    kind: 'SwinForImageClassification',
    source: 'net',
    spec: images('file:net', 'transformers'),
    adapters: { rank: 2 },
  },
  ofTransformers("transformers' ViT", 'ViTForImageClassification', 'hf:google/vit-base-patch16-224'),
  ofTransformers("transformers' DINOv2", 'Dinov2ForImageClassification', 'hf:facebook/dinov2-small'),
  {
    what: 'GPT-2 from PEFT',
    kind: gpt,
    source: 'gpt',
    spec: textChanges,
    adapters: { source: 'file:of-peft' },
    stages: still,
  },
  {
    what: 'DistilBERT from PEFT',
    kind: bert,
    source: 'bert',
    spec: textClassChanges,
    adapters: { source: 'file:of-peft' },
    stages: still,
  },
];

const python = await peftPython();
assert.ok(typeof python !== 'string', String(python));
const script = path.join(import.meta.dirname, 'peft_adapters.py');
const folder = await mkdtemp(path.join(tmpdir(), 'thaw-peft-'));
try {
  await writeFamilyJob(folder, 'Swin');
  await writeTinyTexts(folder);
  await writeTinyEncoder(folder, 'roberta');
  const [word = ''] = process.argv.slice(2);
  const chosen = cases.filter(({ what }) => new RegExp(word).test(what));
  for (const [index, one] of chosen.entries()) await compare(one, `out-${index}`);
} finally {
  await rm(folder, { recursive: true });
}

async function compare({ what, kind, source, spec, adapters, ...own }: Case, out: string): Promise<void> {
  const run = (args: readonly string[]): Promise<string> =>
    (python as Exclude<typeof python, string>).run(script, args);
  const origin = source.startsWith('hf:')
    ? await hubFolder(source.slice('hf:'.length), folder)
    : path.join(folder, source);
  const isOfPeft = 'source' in adapters;
  if (isOfPeft) await run(['write', kind, origin, path.join(folder, 'of-peft')]);
  const model = { ...(spec.model as Fields), adapters };
  const train = { microBatch: 4, schedule: { stages: own.stages ?? stages } };
  await writeFile(
    path.join(folder, 'job.yaml'),
    aTinyJob({ spec: { ...spec, model, train, output: { ...(spec.output as Fields), metric: undefined } } }),
  );
  await thawOutput(['run', 'job.yaml', '--out', out, '--fresh'], { cwd: folder });
  const result = path.join(folder, out, 'model');
  const adapter = isOfPeft ? path.join(folder, 'of-peft') : path.join(result, 'adapter');
  // Only Thaw's adapter includes the new head.
  const both = isOfPeft && kind !== gpt ? path.join(result, 'adapter') : adapter;
  const printed = await run(['compare', kind, origin, result, both]);
  const { apart, learned } = JSON.parse(printed.trim().split('\n').at(-1) ?? '') as { apart: number; learned: number };
  console.log(
    `${what}: max logit difference ${apart.toExponential(1)}; the adapters change the logits by ${learned.toFixed(3)}`,
  );
  assert.ok(apart <= apartMax && learned > 10 * apart, what);
}
