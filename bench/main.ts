// `npm run bench -- NAME`: runs one benchmark, prints its table and writes it to bench/results/NAME.json. Options make it
// smaller or larger; each benchmark has its own defaults for those that it takes:
//   allreduce       --members 2,4 --megabytes 1,4,16,64 --seconds 1 --passes 3
//                   between simulated hosts, as root: --megabits 40 (0: unlimited) --members 2,4,8,16 --megabytes 8
//   broadcast       --members 1,4,8 --megabytes 500
//   clips           --networks resnet18,resnet50 --passes 3 (0: epochs only) --images 200 (videos; 0: none) --epochs 3
//   control-plane   --members 8,64,256 --seconds 15
//   decoding        --images 21 (clips per video) --passes 5
//   engines         --passes 3
//   epoch-time      --images 256 --sizes 224 --epochs 4
//   forgetting      --images 24 --sizes 96 --epochs 6 --passes 3 (seeds)
//   time-to-result  --images 256 --networks vgg16,mobilenetV2 --sizes 96,224 --epochs 10 --workers 1
//   goodput         --seconds 200 (under kills)
//   gpu             --networks resnet50,distilbert,smollm2,frozen-resnet50,vjepa2,keras --members 1,2
//                   --tflops 1 (of the simulated GPU for vjepa2) --baseline COMMIT (none by default)
//   large-set       --images 1000000
//   outage          --passes 5
//   products        --networks mobilenetV2,resnet50,distilbert,vjepa2 --passes 5
//   quality         --datasets banking,raccoons (default: all) --passes 3 (seeds) --baseline COMMIT (none by default)
//                   --methods thaw,recipe,baseline,hf:OWNER/NAME (logistic regression on that model's features)
//   scaling         as root: --members 1,2,4,8 --megabits 40 --steps 7 --baseline COMMIT (none by default)
//   serving         --networks resnet18,mobilenetV2 --seconds 3 --passes 3
//   start           --networks mobilenetV2,resnet50,vjepa2,distilbert,distilgpt2 --passes 3
//   sweep           --images 500 (per digit) --networks halving,grid,alone,Optuna (methods; halving always runs)
//   switch          --megabytes 1,500 (of state) --passes 3
//   step            --networks vgg16,mobilenetV2 --sizes 96,224 --steps 10
//   texts           --networks 'the last 2 blocks,all blocks,adapters' (trained layers) --steps 10 --passes 2 --epochs 3 (0: steps only)

import path from 'node:path';
import { parseArgs } from 'node:util';
import { benchAllreduce } from './allreduce/allreduce.ts';
import { benchAllreduceLinks } from './allreduce/allreduce-links.ts';
import { benchScaling } from './allreduce/scaling.ts';
import { benchBroadcast } from './coordination/broadcast.ts';
import { benchControlPlane } from './coordination/control-plane.ts';
import { benchGoodput } from './coordination/goodput.ts';
import { benchOutage } from './coordination/outage.ts';
import { benchSwitch } from './coordination/switch.ts';
import { benchLargeSet } from './data/large-set.ts';
import { benchEngines } from './engine/engines.ts';
import { benchGpu } from './engine/gpu.ts';
import { benchProducts } from './engine/products.ts';
import { benchStart } from './engine/start.ts';
import type { BenchmarkOptions, Print } from './harness/benchmark.ts';
import { writeResults } from './harness/result-file.ts';
import { benchEpochTime } from './images/epoch-time.ts';
import { benchForgetting } from './images/forgetting.ts';
import { benchStep } from './images/step.ts';
import { benchSweep } from './images/sweep.ts';
import { benchTimeToResult } from './images/time-to-result.ts';
import { benchServing } from './inference/serving.ts';
import { benchQuality } from './quality/quality.ts';
import { benchTexts } from './text/texts.ts';
import { benchClips } from './video/clips.ts';
import { benchDecoding } from './video/decoding.ts';

type Benchmark = (options: BenchmarkOptions, print: Print) => Promise<readonly object[]>;

const benchmarks: ReadonlyMap<string, Benchmark> = new Map<string, Benchmark>([
  [
    'allreduce',
    (options, print) => (options.megabits === undefined ? benchAllreduce : benchAllreduceLinks)(options, print),
  ],
  ['broadcast', benchBroadcast],
  ['clips', benchClips],
  ['control-plane', benchControlPlane],
  ['decoding', benchDecoding],
  ['engines', benchEngines],
  ['epoch-time', benchEpochTime],
  ['forgetting', benchForgetting],
  ['time-to-result', benchTimeToResult],
  ['goodput', benchGoodput],
  ['gpu', benchGpu],
  ['large-set', benchLargeSet],
  ['outage', benchOutage],
  ['products', benchProducts],
  ['quality', benchQuality],
  ['scaling', benchScaling],
  ['serving', benchServing],
  ['start', benchStart],
  ['step', benchStep],
  ['sweep', benchSweep],
  ['switch', benchSwitch],
  ['texts', benchTexts],
]);

const text = { type: 'string' } as const;
const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    ...{ members: text, megabits: text, megabytes: text, seconds: text, passes: text, baseline: text, tflops: text },
    ...{ images: text, sizes: text, networks: text, epochs: text, steps: text, workers: text },
    datasets: text,
    methods: text,
  },
});
const print = (line: string): void => void process.stdout.write(`${line}\n`);
const [name = ''] = positionals;
const run = benchmarks.get(name);

if (!run) {
  print(`unknown benchmark "${name}"; expected one of: ${[...benchmarks.keys()].join(', ')}`);
  process.exitCode = 2;
} else {
  const options = optionsGiven();
  const results = await run(options, print);
  // The quality results accumulate over invocations, so the options of the last one do not describe them.
  const contents = { benchmark: name, options: name === 'quality' ? {} : options, results };
  const file = await writeResults(`${name}${variantOf(options)}`, contents);
  print(`written to ${path.relative(process.cwd(), file)}`);
}

/** Results on simulated hosts have files of their own. */
function variantOf({ megabits }: BenchmarkOptions): string {
  if (name !== 'allreduce' || megabits === undefined) return '';
  return megabits === 0 ? '-topologies' : '-links';
}

function optionsGiven(): BenchmarkOptions {
  const number = (given: string | undefined): number | undefined => (given === undefined ? undefined : Number(given));
  const list = (given: string | undefined): string[] | undefined => given?.split(',');
  return {
    ...{ images: number(values.images), sizes: list(values.sizes)?.map(Number), networks: list(values.networks) },
    ...{ epochs: number(values.epochs), steps: number(values.steps), workers: number(values.workers) },
    ...{ members: list(values.members)?.map(Number), megabytes: list(values.megabytes)?.map(Number) },
    ...{ seconds: number(values.seconds), passes: number(values.passes) },
    megabits: number(values.megabits),
    datasets: list(values.datasets),
    methods: list(values.methods),
    baseline: values.baseline,
    tflops: number(values.tflops),
  };
}
