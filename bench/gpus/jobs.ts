// The jobs and the simulated GPU of the timed GPU benchmarks: real models at realistic batch sizes. The samples are tiny,
// because the null driver ignores their content.

import { mkdir, readFile, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { syntheticText } from '../../test/gpu/full-size.ts';
import { ffmpeg } from '../../test/support/fixtures/small-video.ts';
import { writeImages } from '../../test/support/fixtures/tiny-images.ts';
import type { Fields } from '../../test/support/fixtures/tiny-job.ts';
import { uniqueMp4 } from '../video/synthetic-videos.ts';

export interface GpuJob {
  readonly title: string;
  readonly task: string;
  readonly model: Fields;
  readonly stage: Fields;
  /** The global batch size, which is the same for any number of GPUs. */
  readonly batch: number;
  /** Writes a dataset of this many samples, and returns its path. */
  write(folder: string, samples: number): Promise<string>;
}

/** An A100's peak rates: TFLOPS with TF32, and GB/s. */
const a100Rates = {
  NULL_GPU_TFLOPS: 156,
  NULL_GPU_MEMORY_GBPS: 1555,
  NULL_GPU_PINNED_GBPS: 25,
  NULL_GPU_PAGEABLE_GBPS: 10,
};

/** The null driver's settings for an A100 whose rates are divided by `slowdown`. */
export function timedA100(slowdown = 1): NodeJS.ProcessEnv {
  const rates = Object.entries(a100Rates).map(([name, rate]) => [name, String(rate / slowdown)]);
  const timing = { NULL_GPU_TIMING: '1', NULL_GPU_MULTIPROCESSORS: '65535', NULL_GPU_WORD: '1' };
  // Without the recorder, which would slow every call.
  return { ...timing, ...Object.fromEntries(rates), NODE_OPTIONS: '' };
}

const vjepa = 'hf:facebook/vjepa2-vitl-fpc64-256';

export const gpuJobs = {
  resnet50: {
    title: 'ResNet-50, all layers',
    task: 'imageClassification',
    model: { source: 'hf:timm/resnet50.a1_in1k', input: { size: 224 } },
    stage: { trainable: ['**'], batchNorm: 'train' },
    batch: 256,
    write: (folder, samples) =>
      writeImages(path.join(folder, 'images'), { classes: ['a', 'b'], perClass: Math.floor(samples / 2), size: 8 }),
  },
  vjepa2: {
    title: 'V-JEPA 2, last two blocks',
    task: 'videoClassification',
    model: { source: vjepa },
    stage: { trainable: ['head/**', 'last(2)'] },
    batch: 128,
    write: writeClips,
  },
  'video-head': {
    title: 'V-JEPA 2, attentive head',
    task: 'videoClassification',
    model: { source: vjepa, head: [{ attentivePooling: {} }] },
    stage: { trainable: ['head/**'] },
    batch: 64,
    write: writeClips,
  },
  distilbert: {
    title: 'DistilBERT, all layers',
    task: 'textClassification',
    model: { source: 'hf:distilbert/distilbert-base-uncased', input: { tokens: 128 } },
    stage: { trainable: ['**'] },
    batch: 256,
    write: (folder, samples) =>
      writeRows(folder, samples, (i) => ({ text: syntheticText(i, 130), label: `class-${i % 2}` })),
  },
  lora: {
    title: 'SmolLM2-135M, LoRA',
    task: 'chat',
    model: { source: 'hf:HuggingFaceTB/SmolLM2-135M-Instruct', input: { tokens: 128 }, adapters: { rank: 8 } },
    stage: { trainable: ['adapters'] },
    batch: 64,
    write: (folder, samples) =>
      writeRows(folder, samples, (i) => ({
        messages: [
          { role: 'user', content: syntheticText(i, 50) },
          { role: 'assistant', content: syntheticText(i + 1, 30) },
        ],
      })),
  },
} satisfies Record<string, GpuJob>;

async function writeRows(folder: string, samples: number, row: (index: number) => object): Promise<string> {
  const file = path.join(folder, 'data.jsonl');
  await writeFile(file, Array.from({ length: samples }, (_, index) => JSON.stringify(row(index))).join('\n'));
  return file;
}

async function writeClips(folder: string, samples: number): Promise<string> {
  const [one, clips] = [path.join(folder, 'clip.mp4'), path.join(folder, 'clips')];
  const pattern = ['-f', 'lavfi', '-i', 'testsrc2=s=32x32:r=8:d=2', '-pix_fmt', 'yuv420p'];
  await ffmpeg([...pattern, one]);
  const video = await readFile(one);
  for (const label of ['0', '1']) await mkdir(path.join(clips, label), { recursive: true });
  for (let index = 0; index < samples; index++)
    await writeFile(path.join(clips, String(index % 2), `${index}.mp4`), uniqueMp4(video, index));
  return clips;
}
