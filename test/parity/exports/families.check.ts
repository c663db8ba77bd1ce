// Compares `thaw predict` with the exported models in onnxruntime, TensorFlow and, for timm and transformers
// architectures, PyTorch. Each model family is trained for one epoch on a few synthetic samples and exported by the
// run. Takes 20 minutes and downloads 3 GB from the Hub.
// Usage: `node --import tsx test/parity/exports/families.check.ts [--only PATTERN]`

import assert from 'node:assert/strict';
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { parseArgs } from 'node:util';
import { openTokenizer } from '@thaw/tasks/modalities/texts/tokenize.ts';
import { stringify } from 'yaml';
import { cacheDirectory } from '../../../packages/setup/locations.mjs';
import {
  exportedOutputs,
  exportedPredictions,
  exportPythons,
  type Program,
  predictionDistance,
} from '../../support/exported-predictions.ts';
import { writeVideo } from '../../support/fixtures/small-video.ts';
import { writeImages } from '../../support/fixtures/tiny-images.ts';
import { writeShapes } from '../../support/fixtures/tiny-shapes.ts';
import { writeTinyEntities, writeTinyQuestions, writeTinyTexts } from '../../support/fixtures/tiny-texts.ts';
import type { Python } from '../../support/python.ts';
import { thawOutput } from '../../support/thaw-process.ts';
import { peftPython } from '../../support/torch.ts';

/** Tolerance for probabilities. Box coordinates are reported to a hundredth of a pixel. */
const [distanceMax, placesMax] = [1e-4, 0.0101];

interface Case {
  readonly task: string;
  readonly model: object;
  /** The format that PyTorch loads; absent if neither timm nor transformers has the architecture. */
  readonly torch?: 'timm' | 'transformers' | 'safetensors';
  readonly data: string;
  /** The inputs for `thaw predict`. */
  readonly files: readonly string[];
}

const images = { task: 'imageClassification', data: 'images', files: ['images/circle', 'images/stripes/001.png'] };
const classifier = (source: string, input?: object): Case => ({ ...images, torch: input ? 'safetensors' : 'timm', model: { source, input: input ?? { size: 96 } } }); // biome-ignore format: one line
const texts = { task: 'textClassification', data: 'texts', files: ['texts/calm', 'texts/loud/3.txt'] };
const ofTexts = (source: string): Case => ({ ...texts, torch: 'safetensors', model: { source } });
const shapes = { data: 'shapes', files: ['shapes/000.png', 'shapes/001.png', 'shapes/002.png'] };
const ofShapes = { source: 'hf:timm/resnet18.a1_in1k', input: { width: 128, height: 96 } };

const cases: Readonly<Record<string, Case>> = {
  'ResNet': classifier('hf:timm/resnet18.a1_in1k'),
  'ResNet from transformers': { ...classifier('hf:microsoft/resnet-50'), torch: 'transformers' },
  'MobileNetV2': classifier('hf:timm/mobilenetv2_100.ra_in1k'),
  'EfficientNet': classifier('hf:timm/efficientnet_b0.ra_in1k'),
  'MobileNetV3': classifier('hf:timm/mobilenetv3_small_100.lamb_in1k'),
  'ResNeXt': classifier('hf:timm/resnext50_32x4d.a1h_in1k'),
  'ConvNeXt': classifier('hf:timm/convnext_tiny.in12k_ft_in1k'),
  'Swin': classifier('hf:timm/swin_tiny_patch4_window7_224.ms_in1k'),
  'ViT from timm': classifier('hf:timm/vit_tiny_patch16_224.augreg_in21k_ft_in1k'),
  'Swin from transformers': { ...images, torch: 'transformers', model: { source: 'hf:microsoft/swin-tiny-patch4-window7-224' } },
  'SigLIP from transformers': { ...images, torch: 'transformers', model: { source: 'hf:google/siglip-base-patch16-224', input: { size: 96 } } },
  'clips with ConvNeXt': { task: 'videoClassification', data: 'clips', files: ['clips/slow', 'clips/fast/0.mp4'], model: { source: 'hf:timm/convnext_tiny.in12k_ft_in1k', input: { size: 64, frames: 8 } } },
  'VGG': { ...images, model: { source: 'builtin:vgg16', weights: { none: {} }, input: { size: 96, preset: 'caffe' } } },
  'ViT': classifier('hf:google/vit-base-patch16-224', {}),
  'DINOv2': classifier('hf:facebook/dinov2-small', { size: 98 }),
  'clips': { task: 'videoClassification', data: 'clips', files: ['clips/slow', 'clips/fast/0.mp4'], model: { source: 'hf:timm/resnet18.a1_in1k', input: { size: 64, frames: 8 } } },
  'DistilBERT': ofTexts('hf:distilbert/distilbert-base-uncased'),
  'BERT': ofTexts('hf:google-bert/bert-base-uncased'),
  'RoBERTa': ofTexts('hf:FacebookAI/roberta-base'),
  'GPT-2': { ...texts, task: 'languageModeling', model: { source: 'hf:distilbert/distilgpt2', input: { tokens: 16 } } },
  'NER': { torch: 'safetensors', task: 'tokenClassification', data: 'names.jsonl', files: ['texts/calm/3.txt', 'texts/loud/11.txt'], model: { source: 'hf:distilbert/distilbert-base-cased' } },
  'question answering': { torch: 'safetensors', task: 'questionAnswering', data: 'questions.jsonl', files: ['questions.jsonl'], model: { source: 'hf:distilbert/distilbert-base-cased-distilled-squad' } },
  'segmentation': { task: 'semanticSegmentation', ...shapes, model: ofShapes },
  'detection': { task: 'objectDetection', ...shapes, model: ofShapes },
}; // biome-ignore format: one model per line

const { values } = parseArgs({ options: { only: { type: 'string' } } });
const programs = await exportPythons();
const pytorch = await peftPython();
assert.ok(typeof programs !== 'string' && typeof pytorch !== 'string', `${programs} ${pytorch}`);
const folder = await mkdtemp(path.join(tmpdir(), 'thaw-beside-'));
const env = { THAW_CACHE: cacheDirectory(process.env) };
try {
  await writeImages(path.join(folder, 'images'), { perClass: 10, size: 96 });
  await writeShapes(folder, 30);
  for (const write of [writeTinyTexts, writeTinyEntities, writeTinyQuestions]) await write(folder);
  for (const [name, rate] of Object.entries({ slow: '12', fast: '30' })) {
    await mkdir(path.join(folder, 'clips', name), { recursive: true });
    for (let i = 0; i < 10; i++) await writeVideo(path.join(folder, 'clips', name), { name: `${i}.mp4`, rate, filter: `hue=h=${36 * i}` }); // biome-ignore format: a line
  }
  const chosen = Object.entries(cases).filter(
    ([name]) => values.only === undefined || new RegExp(values.only).test(name),
  );
  for (const [name, one] of chosen) await compare(name, one);
} finally {
  await rm(folder, { recursive: true });
}

async function compare(name: string, { task, model, torch, data, files }: Case): Promise<void> {
  const out = `out/${name.replaceAll(' ', '-')}`;
  const output = { formats: ['onnx', 'savedModel', ...(torch ? [torch] : [])] };
  await writeFile(path.join(folder, 'job.yaml'), stringify({ task, model, data, output }));
  await thaw('run', 'job.yaml', '--out', out, '--epochs', task === 'objectDetection' ? '20' : '1');
  if (task === 'languageModeling') return compareWriting(name, out);
  const lines = (await thaw('predict', out, ...files, '--json')).trim().split('\n');
  const predicted = lines.map((line) => JSON.parse(line) as { readonly file: string });
  const asked = { out: path.join(folder, out), folder, names: files };
  const distances: string[] = [];
  for (const [program, python] of Object.entries({ ...(programs as object), ...(torch && { pytorch }) }) as [
    Program,
    Python,
  ][]) {
    const [found = []] = await exportedPredictions(program, python, [asked]);
    const distance = predictionDistance(found, predicted.map(({ file: _, ...fields }) => fields)); // biome-ignore format: one line
    distances.push(`${program} ${distance.toExponential(1)}`);
    assert.ok(distance <= (task === 'objectDetection' ? placesMax : distanceMax), `${name}: ${distances.join(', ')}`);
  }
  console.log(`${name}: ${predicted.length} samples, largest difference: ${distances.join(', ')}`);
}

/** The exported model's most likely next tokens must match the output of `thaw generate`. */
async function compareWriting(name: string, out: string): Promise<void> {
  const prompt = 'One, two, three,';
  const how = ['--temperature', '0', '--tokens', '10', '--json'];
  const said = await thaw('generate', out, prompt, ...how);
  // Consecutive newlines re-tokenize differently from how they were generated.
  const [text = ''] = (JSON.parse(said) as { readonly text: string }).text.split('\n');
  const model = path.join(folder, out, 'model');
  const files = { tokenizer: path.join(model, 'tokenizer.json'), config: path.join(model, 'tokenizer_config.json') };
  const { encode } = await openTokenizer(files);
  const [given, all] = [encode(prompt), encode(prompt + text)];
  assert.ok(all.length > given.length, said);
  await writeFile(path.join(folder, 'written.txt'), prompt + text);
  for (const [program, python] of Object.entries(programs as Exclude<typeof programs, string>)) {
    const asked = { out: path.join(folder, out), folder, names: ['written.txt'] };
    const [said = {}] = await exportedOutputs(program as Program, python, asked);
    const next = (said.logits as number[][]).map((logits) => logits.indexOf(logits.reduce((a, b) => Math.max(a, b))));
    assert.deepEqual(next.slice(given.length - 1, -1), all.slice(given.length), program);
  }
  console.log(`${name}: generates the same ${all.length - given.length} tokens in onnxruntime and tensorflow: ${text}`);
}

function thaw(...args: string[]): Promise<string> {
  return thawOutput(args, { cwd: folder, env });
}
