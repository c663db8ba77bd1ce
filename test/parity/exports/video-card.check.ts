// Trains V-JEPA 2 and X-CLIP with LoRA and each pooling, exports them, runs the model card's programs verbatim, and compares
// them with `thaw predict` on 20 videos. The backbones are cut and the clips are small, to save CPU time.
// Usage: `node --import tsx test/parity/exports/video-card.check.ts PYTHON DATA [PATTERN]`. PYTHON has the packages that
// the card names. DATA has train/ and test/, with a folder of UCF101 clips per class. PATTERN selects cases by name.

import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { cp, mkdtemp, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { clipPoolings } from '@thaw/graph/head-search/clip-pooling.ts';
import { cacheDirectory } from '../../../packages/setup/locations.mjs';
import { thawOutput } from '../../support/thaw-process.ts';

const differenceMax = 0.01;
const [python = '', data = '', pattern = ''] = process.argv.slice(2);
assert.ok(data !== '', 'found no dataset; expected PYTHON DATA [PATTERN]');

interface Case {
  readonly model: object;
  readonly calibrate?: 'temperature';
  readonly testViews?: object;
  readonly env?: NodeJS.ProcessEnv;
}

const adapters = { rank: 4, layers: ['patches', 'block_*_query', 'block_*_value', 'block_*_mlp1'] };
const vjepa = {
  source: 'hf:facebook/vjepa2-vitl-fpc64-256',
  cut: 'block_1_add2',
  adapters,
  input: { size: 80, segments: 1 },
};
const xclip = {
  source: 'hf:microsoft/xclip-base-patch32',
  cut: 'block_1_add2',
  adapters,
  input: { size: 96, segments: 1 },
};
const hidden = [{ batchNormalization: {} }, { dense: { units: 32, activation: 'gelu' } }, { dropout: { rate: 0.1 } }];
const cases: Readonly<Record<string, Case>> = {
  ...Object.fromEntries(
    clipPoolings.flatMap((pooling) => [
      [`V-JEPA 2, ${pooling}`, { model: { ...vjepa, pooling } }],
      [`X-CLIP, ${pooling}`, { model: { ...xclip, pooling } }],
    ]),
  ),
  'V-JEPA 2, motion with attention as in a large job': {
    model: { ...vjepa, pooling: 'motion' },
    env: { THAW_TEST_SIZE_FACTOR: '100' },
  },
  'V-JEPA 2, attention, two segments': {
    model: { ...vjepa, input: { size: 48, segments: 2 }, features: { grid: 2 }, head: [{ attentivePooling: {} }] },
  },
  'X-CLIP, maximum and hidden layers, two segments, views and temperature': {
    model: {
      ...xclip,
      input: { size: 64, frames: 4, segments: 2 },
      features: {},
      head: [{ globalMaxPooling: {} }, ...hidden],
    },
    calibrate: 'temperature',
    testViews: { clips: 2, crops: 3 },
  },
};

const folder = await mkdtemp(path.join(tmpdir(), 'thaw-video-card-'));
try {
  const classes = (await readdir(path.join(data, 'train'))).sort();
  // The LoRA stage must not be rolled back. It is validated on its own training clips, of which the head has seen half.
  for (const name of classes.slice(0, 4)) {
    const train = (await videosOf('train', name)).filter((_, i) => i % 8 === 0).slice(0, 4);
    const test = (await videosOf('test', name)).slice(0, 1);
    for (const [split, videos] of Object.entries({ train, val: train, test }))
      for (const file of videos) await cp(file, path.join(folder, 'clips', split, name, path.basename(file)));
  }
  const all = (await Promise.all(classes.map((name) => videosOf('test', name)))).flat();
  const files = Array.from({ length: 20 }, (_, i) => all[Math.floor((i * all.length) / 20)] as string);
  for (const [name, one] of Object.entries(cases)) if (new RegExp(pattern).test(name)) await check(name, one, files);
} finally {
  await rm(folder, { recursive: true });
}

async function videosOf(split: string, name: string): Promise<string[]> {
  return (await readdir(path.join(data, split, name))).sort().map((file) => path.resolve(data, split, name, file));
}

async function check(
  name: string,
  { model, calibrate, testViews, env }: Case,
  files: readonly string[],
): Promise<void> {
  const job = {
    task: 'videoClassification',
    model,
    data: { source: 'clips', shards: 1, split: { official: true }, augment: [], testViews },
    train: {
      optimizer: { adamw: { learningRate: name.startsWith('V-JEPA') ? 4e-3 : 1e-3 } },
      microBatch: 4,
      schedule:
        'head' in model ? { stages: [{ name: 'lora', epochs: 4 }] } : { preset: 'lp-lora', epochs: 4, headSamples: 8 },
    },
    output: { metric: 'loss', calibrate },
  };
  await writeFile(path.join(folder, 'job.yaml'), JSON.stringify(job));
  const options = { cwd: folder, env: { THAW_CACHE: cacheDirectory(process.env), ...env } };
  const out = path.join(folder, 'out');
  await rm(out, { recursive: true, force: true });
  await thawOutput(['run', 'job.yaml', '--trainers', '1', '--out', out], options);
  await thawOutput(['model', 'export', out, '--format', 'transformers,onnx'], options);
  const lines = (await thawOutput(['predict', out, ...files, '--json'], options)).trim().split('\n');
  const expected = lines.flatMap((line) => Object.values(JSON.parse(line).probabilities) as number[]);

  const card = await readFile(path.join(out, 'README.md'), 'utf8');
  const [reading = '', ...programs] = [...card.matchAll(/```python\n([\s\S]*?)```/g)].map(([, code = '']) => code);
  const [merged = '', peft = '', onnx = ''] = programs;
  assert.equal(programs.length, 3, `${name}: the card lacks a program; was the LoRA stage rolled back?`);
  const differenceOf = (program: string): number => {
    const found = run(`${reading}\n${program}`, out, files);
    assert.equal(found.length, expected.length);
    return Math.max(...found.map((value, i) => Math.abs(value - (expected[i] as number))));
  };
  const differences = Object.entries({ transformers: merged, PEFT: peft, 'ONNX Runtime': onnx }).map(
    ([runtime, program]) => [runtime, differenceOf(program)] as const,
  );
  // The comparison would prove nothing about the adapters if they had no effect.
  const zeroed = '$&; [p.data.zero_() for n, p in model.named_parameters() if "lora_B" in n]';
  const effect = differenceOf(peft.replace('video_classifier.load()', zeroed));
  const text = differences.map(([runtime, difference]) => `${runtime} ${difference.toExponential(1)}`).join(', ');
  console.log(`${name}: max difference on ${files.length} videos: ${text}; without the adapters ${effect.toFixed(3)}`);
  if (effect <= differenceMax || differences.some(([, one]) => !(one <= differenceMax))) process.exitCode = 1;
}

/** Runs the program until it has loaded the model, and the rest once for each file in place of "FILE". Returns all probabilities. */
function run(program: string, cwd: string, files: readonly string[]): number[] {
  const loaded = program.indexOf('\n', program.indexOf('\nmodel = ') + 1);
  const driver = `import json, sys
found, names = [], {}
exec(sys.argv[1], names)
for file in sys.argv[3:]:
    exec(sys.argv[2].replace('"FILE"', repr(file)), names)
    found += names["probabilities"].tolist()
print(json.dumps(found))`;
  const env = { ...process.env, HF_HUB_DISABLE_PROGRESS_BARS: '1', OMP_NUM_THREADS: '1' };
  return JSON.parse(
    execFileSync(python, ['-c', driver, program.slice(0, loaded), program.slice(loaded), ...files], {
      cwd,
      env,
      encoding: 'utf8',
    }),
  );
}
