// The variants that the benchmark `lora-recipe` compares. Each lists its differences from one base.

export const baseRecipe = {
  blocks: 3,
  /** The number of last blocks with adapters. */
  adapted: 24,
  mlp: true,
  rank: 16,
  rate: 1e-3,
  layerDecay: 1,
  /** The head's learning rate in the LoRA stage, relative to that of its own stage. */
  headRate: 5,
  /** The same for its attentive pooling, which is absent with 0. */
  attentionRate: 5,
  headEpochs: 25,
  /** The standardization's mean and variance in the LoRA stage: frozen, running or batch. */
  statistics: 'frozen',
  areaMin: 0.85,
  batch: 16,
  epochs: 3,
  /** If set, each gradient is applied one step late, and computed at weights that are extrapolated by this many steps. */
  forecast: null as number | null,
};

export type RecipeSettings = typeof baseRecipe;

/** Without crops, the frozen blocks of a deep model run only once. */
const deep = (blocks: number) => ({ blocks, areaMin: 1, epochs: 1 });
const upperHalf = { ...deep(24), adapted: 12 };

const largeBatch = { blocks: 1, headEpochs: 50, batch: 64, epochs: 6 };
const doubledRate = { rate: 2e-3, headRate: 10, attentionRate: 10 };

type Trials = Readonly<Record<string, Partial<RecipeSettings>>>;

export const recipeTrials: Readonly<Record<'grid' | 'workouts', Trials>> = {
  grid: {
    base: {},
    'converged-head': { headEpochs: 70 },
    'nine-epochs': { epochs: 9 },
    'no-crops': { areaMin: 1 },
    'slow-head': { headRate: 1, attentionRate: 1 },
    'five-times': { rate: 5e-3, headRate: 25, attentionRate: 25, epochs: 1 },
    'large-batch': largeBatch,
    'large-batch-delayed': { ...largeBatch, forecast: 1.5 },
    'large-batch-fast': { ...largeBatch, ...doubledRate },
    'large-batch-fast-delayed': { ...largeBatch, ...doubledRate, forecast: 1 },
    '24-upper': upperHalf,
    '24-longer': { ...upperHalf, epochs: 3 },
    '24-high': { ...upperHalf, rate: 3e-3, headRate: 2, attentionRate: 1 },
    '24-slow': { ...upperHalf, rate: 2.5e-4, headRate: 1, attentionRate: 1 },
    '24-slow-head': { ...upperHalf, headRate: 1, attentionRate: 1 },
    '24-young-head': { ...upperHalf, headEpochs: 3 },
    '24-batch': { ...upperHalf, statistics: 'batch' },
    '24-probe-batch': { ...upperHalf, statistics: 'batch', attentionRate: 0 },
    '24-all': { ...deep(24), epochs: 3 },
    '24-decay': { ...deep(24), epochs: 3, layerDecay: 0.9 },
    '18-upper': { ...deep(18), epochs: 3, adapted: 9 },
    '18-all': { ...deep(18), epochs: 3 },
    '18-decay': { ...deep(18), epochs: 3, layerDecay: 0.9 },
  },
  workouts: {
    base: {},
    'low-rate': { rate: 5e-4, headRate: 1, attentionRate: 1 },
    'small-crops': { areaMin: 0.5 },
  },
};
