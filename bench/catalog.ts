// Every benchmark, by subject. Modules load on demand, so that one benchmark's imports never add to another's memory.

import type { Benchmark, BenchmarkOptions } from './harness/benchmark.ts';

export interface Entry {
  readonly summary: string;
  /** Prerequisites and cost. */
  readonly note?: string;
  /** The options that the benchmark takes, each with its default or an uppercase placeholder. */
  readonly options?: { readonly [Name in keyof BenchmarkOptions]: string };
  load(options: BenchmarkOptions): Promise<Benchmark>;
  /** Gives a variant a result file of its own. */
  fileSuffix?(options: BenchmarkOptions): string;
  /** The benchmark saves each result when it is measured, and keeps the results of other cases. */
  readonly accumulates?: boolean;
}

export const catalog: Readonly<Record<string, Readonly<Record<string, Entry>>>> = {
  Quality: {
    quality: {
      summary: 'Default settings vs. standard recipes on public data',
      note:
        'Results accumulate. An hf: method is logistic regression on that model.\n' +
        'The lip-reading methods are thaw, head, staged, cnn and cnn-flips.',
      options: {
        datasets: 'banking,raccoons (default: all)',
        methods: 'thaw,recipe (also: hf:OWNER/NAME)',
        passes: '3 (seeds; 1 for lip reading)',
        folder: 'PATH (keeps the cache of the lip-reading jobs)',
      },
      load: async () => (await import('./quality/quality.ts')).benchQuality,
      accumulates: true,
    },
    unfreezing: {
      summary: 'Schedule presets vs. full fine-tuning in PyTorch',
      note: 'Takes over three hours of CPU time. Results accumulate.',
      options: {
        datasets: 'solar,brains,characters,emotions,banking',
        methods: 'linear-probe,default,lp-ft,pytorch (also: any preset)',
      },
      load: async () => (await import('./quality/unfreezing.ts')).benchUnfreezing,
      accumulates: true,
    },
    'lora-recipe': {
      summary: 'Variants of the default LoRA stage, in PyTorch',
      note: 'Takes five hours of CPU time. Results accumulate.',
      options: {
        datasets: 'grid,workouts',
        methods: 'all, such as base,no-crops,24-upper',
        folder: 'PATH (keeps the features)',
      },
      load: async () => (await import('./quality/lora-recipe.ts')).benchLoraRecipe,
      accumulates: true,
    },
    'large-lora': {
      summary: 'Kinds of step and compact copies in a large job, in PyTorch',
      note: 'Takes minutes on a GPU, and a day on a CPU. Results accumulate.',
      options: {
        sizes: '48000 (training clips)',
        methods: 'all, such as synchronous,overlapped,local',
        passes: '3 (seeds)',
        python: 'PROGRAM (with transformers; default: pinned packages)',
        folder: 'PATH (keeps the clips)',
      },
      load: async () => (await import('./quality/large-lora.ts')).benchLargeLora,
      accumulates: true,
    },
    'video-lora': {
      summary: 'The LoRA stage on GRID: restarts, shards and bfloat16',
      note: 'Takes three hours of CPU time. Results accumulate.',
      options: { methods: 'all, such as shallow,five-times,deep', folder: 'PATH (keeps the cache and stopped runs)' },
      load: async () => (await import('./quality/video-lora.ts')).benchVideoLora,
      accumulates: true,
    },
    'local-steps': {
      summary: 'Test metrics with local steps vs. without',
      note: 'Takes four hours of CPU time. Results accumulate.',
      options: {
        datasets: 'all (such as cifar, eurosat-head or emojis-unfrozen)',
        members: '4,8 (shards)',
        passes: '3 (seeds)',
        steps: 'N (local steps; default: as advised)',
        folder: 'PATH (keeps the feature cache)',
      },
      load: async () => (await import('./quality/local-steps.ts')).benchLocalSteps,
      accumulates: true,
    },
    'text-accuracy': {
      summary: 'Text tasks with few labels vs. transformers',
      note: 'Takes 70 minutes of CPU time. Results accumulate.',
      options: { cases: 'classes-200,classes-2000,ner,answers,pairs', passes: '3 (seeds)' },
      load: async () => (await import('./text/text-accuracy.ts')).benchTextAccuracy,
      accumulates: true,
    },
    rcnn: {
      summary: 'Instance masks and keypoints vs. torchvision',
      note: 'Takes 20 minutes of CPU time per case. Results accumulate.',
      options: { cases: 'object-masks,poses' },
      load: async () => (await import('./detection/rcnn.ts')).benchRcnn,
      accumulates: true,
    },
  },
  'Training speed': {
    'time-to-result': {
      summary: 'A whole staged job vs. PyTorch DDP',
      note: 'VGG16 takes 25 minutes or more. Results accumulate.',
      options: {
        images: '256',
        networks: 'vgg16,mobilenetV2',
        sizes: '96,224',
        epochs: "10 (of VGG16's first stage, other stages have half)",
        workers: '1 (DataLoader processes per PyTorch process)',
      },
      load: async () => (await import('./images/time-to-result.ts')).benchTimeToResult,
      accumulates: true,
    },
    'frozen-pass': {
      summary: 'The frozen pass over short and long texts vs. transformers',
      options: { datasets: 'banking,reviews' },
      load: async () => (await import('./text/frozen-pass.ts')).benchFrozenPass,
    },
  },
  'Models and engines': {
    published: {
      summary: 'Logits, losses and speed vs. timm and transformers',
      note: 'Takes 15 minutes.',
      options: { networks: 'timm/resnet34.a1_in1k (default: all)' },
      load: async () => (await import('./models/published.ts')).benchPublished,
    },
    'onnx-import': {
      summary: 'Architectures that load and train from ONNX',
      options: {
        cases: 'held-out,popular (model lists)',
        networks: "'timm:resnet18 dynamo open 64' (instead of the lists)",
        engine: 'tensorflow (or wasm)',
        folder: 'FOLDER (keeps and reuses the ONNX files)',
      },
      load: async () => (await import('./models/onnx-import.ts')).benchOnnxImport,
    },
    products: {
      summary: 'bfloat16 vs. float32 matmuls',
      note: 'Needs a CPU with AVX-512 BF16 or AMX.',
      options: { networks: 'mobilenetV2,resnet50,distilbert,vjepa2', passes: '5' },
      load: async () => (await import('./engine/products.ts')).benchProducts,
    },
    roofline: {
      summary: 'Compiled and op-by-op steps vs. PyTorch, on a simulated A100',
      options: {
        networks: 'vjepa2,xclip,vit,resnet50,distilbert,smollm2',
        methods: 'off,float32,bfloat16,fusedAttention,torch',
      },
      accumulates: true,
      load: async () => (await import('./compile/roofline.ts')).benchRoofline,
    },
    'cpu-step': {
      summary: 'The LoRA step vs. transformers with PEFT, on one core',
      options: { python: 'PROGRAM (with PEFT; default: pinned packages)' },
      load: async () => (await import('./compile/cpu-step.ts')).benchCpuStep,
    },
    'gpu-step': {
      summary: 'The LoRA step vs. eager and compiled PyTorch, on a GPU',
      note: 'Needs an NVIDIA GPU with 40 GB. Results accumulate.',
      options: {
        methods: 'fusedAttention,bfloat16,off,eager,compiled',
        python: 'PROGRAM (with PEFT; default: pinned packages)',
      },
      accumulates: true,
      load: async () => (await import('./compile/gpu-step.ts')).benchGpuStep,
    },
    'gpu-job': {
      summary: 'Default jobs on a GPU: time, busy share and bottleneck',
      note: 'Results accumulate.',
      options: {
        cases: 'spacejam (or spacejam-replayed,resnet50,vit,distilbert)',
        datasets: 'FOLDER (default for images and texts: synthetic ones)',
        images: '27000 (synthetic samples)',
        seconds: '3600 (stops a longer job)',
        folder: 'keeps the output',
      },
      accumulates: true,
      load: async () => (await import('./gpus/gpu-job.ts')).benchGpuJob,
    },
    'compiled-hosts': {
      summary: 'The compiled LoRA stage on several simulated hosts vs. one',
      note: 'Needs root.',
      options: {
        cases: 'full-speed,slowed',
        epochs: '3',
        members: 'those of the case (hosts)',
        folder: 'keeps the logs',
      },
      load: async () => (await import('./compile/compiled-hosts.ts')).benchCompiledHosts,
      accumulates: true,
    },
    precision: {
      summary: "The compiled step's rounding error vs. PyTorch's autocast",
      options: { datasets: 'a folder of videos (required)', passes: '4' },
      load: async () => (await import('./compile/precision.ts')).benchPrecision,
    },
    engines: {
      summary: 'The WebAssembly engine vs. TensorFlow',
      options: { passes: '3' },
      load: async () => (await import('./engine/engines.ts')).benchEngines,
    },
    'multi-gpu': {
      summary: 'Several simulated GPUs vs. one',
      note: 'Requires root. Takes an hour. Results accumulate.',
      options: {
        cases: 'resnet50,vjepa2,video-head,distilbert,lora,resnet50-8',
        steps: '64 (per epoch)',
        epochs: '5 (timed; 2 with a slowdown)',
        folder: 'PATH (keeps the jobs)',
      },
      load: async () => (await import('./gpus/multi-gpu.ts')).benchMultiGpu,
      accumulates: true,
    },
  },
  'Chat models': {
    sft: {
      summary: 'LoRA loss and step time vs. TRL',
      note: 'Takes 12 minutes of CPU time.',
      load: async () => (await import('./chat/sft.ts')).benchSft,
    },
    'loss-masks': {
      summary: 'Trained tokens of each chat template vs. TRL',
      load: async () => (await import('./chat/loss-masks.ts')).benchLossMasks,
    },
    memory: {
      summary: 'Peak memory with large frozen models',
      note: 'The limit case needs root.',
      options: { cases: 'adapters,limit' },
      load: async () => (await import('./chat/memory.ts')).benchMemory,
    },
  },
  Video: {
    decoding: {
      summary: 'Video decoding vs. PyAV and torchcodec',
      options: { images: '14 (copies of each small video)', passes: '3' },
      load: async () => (await import('./video/decoding.ts')).benchDecoding,
    },
    copies: {
      summary: 'CPU time per clip with compact copies vs. without',
      options: {
        datasets: 'a folder of MP4 videos (required without --cases)',
        cases: 'tiny (moving digits: shared ffmpeg runs vs. one clip per run)',
        passes: '5',
      },
      fileSuffix: ({ cases }) => (cases ? '-tiny' : ''),
      async load({ cases }) {
        if (!cases) return (await import('./video/copies.ts')).benchCopies;
        return (await import('./video/tiny-copies.ts')).benchTinyCopies;
      },
    },
    'head-search': {
      summary: "The head search's probes vs. NumPy",
      options: { passes: '3' },
      load: async () => (await import('./video/head-search.ts')).benchHeadSearch,
    },
    'copy-accuracy': {
      summary: 'Linear probes on compact copies vs. originals',
      note: 'Takes 5 s of CPU time per clip.',
      options: { datasets: 'folders of videos in class folders (required)' },
      load: async () => (await import('./video/copy-accuracy.ts')).benchCopyAccuracy,
    },
    'action-detection': {
      summary: 'Temporal action detection vs. ActionFormer',
      note: "Build the clone's libs/utils extension in place first. Takes 20 minutes.",
      options: { folder: 'FOLDER (required: a clone of happyharrycn/actionformer_release)' },
      load: async () => (await import('./video/action-detection.ts')).benchActionDetection,
    },
  },
  Inference: {
    serving: {
      summary: 'thaw serve vs. FastAPI with onnxruntime',
      options: { networks: 'resnet18,mobilenetV2', seconds: '3', passes: '3' },
      load: async () => (await import('./inference/serving.ts')).benchServing,
    },
    embeddings: {
      summary: 'thaw embed vs. timm and sentence-transformers',
      options: { cases: 'images,texts' },
      load: async () => (await import('./inference/embeddings.ts')).benchEmbeddings,
    },
    'video-inference': {
      summary: 'Predicting, embedding and serving videos vs. transformers',
      note: 'Takes five minutes per model and pass. Results accumulate.',
      options: {
        networks: 'vjepa2,xclip',
        methods: 'predict,embed,serve',
        images: '12 (videos per command)',
        passes: '3',
        folder: 'PATH (keeps the models and videos)',
      },
      load: async () => (await import('./inference/video-inference.ts')).benchVideoInference,
      accumulates: true,
    },
    'bucket-predict': {
      summary: 'thaw predict on a bucket: kills, memory, speed',
      note: 'The bucket and the GPU are simulated.',
      options: { cases: 'kills,gpu', images: '5000 for kills, 1000 for gpu' },
      load: async () => (await import('./inference/bucket-predict.ts')).benchBucketPredict,
      accumulates: true,
    },
    search: {
      summary: 'thaw nearest vs. NumPy',
      load: async () => (await import('./inference/embeddings.ts')).benchSearch,
    },
  },
  'Distributed training': {
    allreduce: {
      summary: 'All-reduce vs. Gloo',
      note: 'Simulated hosts need root.',
      options: {
        members: '2,4 (between hosts: 2,4,8,16)',
        megabytes: '1,4,16,64 (between hosts: 8)',
        seconds: '1',
        passes: '3',
        megabits: 'SPEED (of links between simulated hosts, 0: unlimited)',
        networks: 'mesh,broker,cluster (topologies between hosts)',
      },
      load: async ({ megabits }) =>
        megabits === undefined
          ? (await import('./allreduce/allreduce.ts')).benchAllreduce
          : (await import('./allreduce/allreduce-links.ts')).benchAllreduceLinks,
      fileSuffix: ({ megabits }) => (megabits === undefined ? '' : megabits === 0 ? '-topologies' : '-links'),
    },
    'allreduce-cpu': {
      summary: 'CPU time of the all-reduce vs. a minimal NATS client',
      note: 'Needs root.',
      options: { members: '2,8', megabytes: '256 (divided by the number of hosts)', passes: '3' },
      load: async () => (await import('./allreduce/allreduce-cpu.ts')).benchAllreduceCpu,
    },
    switch: {
      summary: 'Time lost when the number of trainers changes',
      options: { megabytes: '1,500 (of training state)', passes: '3' },
      load: async () => (await import('./coordination/switch.ts')).benchSwitch,
    },
    goodput: {
      summary: 'Progress while trainers are killed',
      options: { seconds: '200' },
      load: async () => (await import('./coordination/goodput.ts')).benchGoodput,
    },
    outage: {
      summary: 'Progress while the coordinator is down',
      options: { passes: '5' },
      load: async () => (await import('./coordination/outage.ts')).benchOutage,
    },
    'control-plane': {
      summary: 'Coordinator load with many simulated trainers',
      options: { members: '8,64,256', seconds: '15' },
      load: async () => (await import('./coordination/control-plane.ts')).benchControlPlane,
    },
  },
  Datasets: {
    'large-set': {
      summary: 'Validating and starting on a million images or videos',
      options: { cases: 'images,videos', images: '1000000' },
      accumulates: true,
      load: async () => (await import('./data/large-set.ts')).benchLargeSet,
    },
    'joined-clips': {
      summary: 'Indexing a table of 250,000 clips vs. class folders',
      options: { images: '250000 (clips)', passes: '3', cases: 'disk,bucket' },
      load: async () => (await import('./data/joined-clips.ts')).benchJoinedClips,
    },
    'large-video': {
      summary: 'A whole video job from a bucket, on simulated hosts and GPUs',
      options: {
        cases: 'all, such as compiled,blocks-bucket,speedup,faults',
        datasets: 'a folder of MP4 videos of 10 s, for the case copies',
        images: 'the clips of each case',
        members: '1,4,8 (hosts)',
        seconds: '300 (of each outage)',
        folder: 'keeps the logs',
      },
      accumulates: true,
      load: async () => (await import('./large-video/large-video.ts')).benchLargeVideo,
    },
    phases: {
      summary: 'Planned vs. measured time of each phase of a video job',
      options: { datasets: 'a folder of MP4 videos of 10 s', images: '640 (clips)', folder: 'keeps the logs' },
      load: async () => (await import('./large-video/phases.ts')).benchPhases,
    },
    'full-size': {
      summary: 'A whole job on 250,000 videos in a bucket, with faults',
      note: 'Takes two hours on two cores, and 10 GB of disk space. Results accumulate.',
      options: { sizes: '25000,250000 (videos)', folder: 'PATH (a stopped benchmark continues there)' },
      accumulates: true,
      load: async () => (await import('./large-video/full-size/full-size.ts')).benchFullSize,
    },
    twins: {
      summary: 'Recall and CPU time of the search for near-duplicates',
      note: 'Takes 20 minutes on one core.',
      options: { sizes: '250000 (videos)' },
      load: async () => (await import('./large-video/full-size/twins.ts')).benchTwins,
    },
    'label-review': {
      summary: "CPU time and memory of a large job's search for wrong labels",
      note: 'Takes four minutes on one core.',
      options: { sizes: '40,400 (classes)' },
      load: async () => (await import('./large-video/full-size/label-review.ts')).benchLabelReview,
    },
    'video-plan': {
      summary: 'The planned GPU hours of a job on 250,000 videos',
      note: 'Uses the decoding times that the copies benchmark has stored.',
      load: async () => (await import('./large-video/video-plan.ts')).benchVideoPlan,
    },
    monitoring: {
      summary: 'Dashboard answers and alerts with a real Prometheus',
      options: {
        cases: 'elastic,bucket,decoding,gpu,time-left-gpu,time-left-cpu,alerts',
        seconds: '1200 (of the healthy pass)',
        folder: 'keeps the logs and the panel values',
      },
      accumulates: true,
      load: async () => (await import('./large-video/monitoring.ts')).benchMonitoring,
    },
  },
};

export const benchmarks: ReadonlyMap<string, Entry> = new Map(
  Object.values(catalog).flatMap((group) => Object.entries(group)),
);
