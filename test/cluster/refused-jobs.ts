// Jobs that the API server rejects, each with the expected message, which names the field and its valid values. Each
// case modifies a valid job. test/cluster/scenarios/lifecycle.ts submits them.

export interface RefusedJob {
  readonly what: string;
  /** New values by field path. Undefined removes the field. */
  readonly change: Readonly<Record<string, unknown>>;
  readonly says: RegExp;
}

export const refusedJobs: readonly RefusedJob[] = [
  { what: 'a typo in a key', change: { 'spec.modle': {} }, says: /unknown field "spec\.modle"/ },
  {
    what: 'a typo in a nested key',
    change: { 'spec.train.optimizer': { adamw: { learningRat: 1e-3 } } },
    says: /unknown field "spec\.train\.optimizer\.adamw\.learningRat"/,
  },
  {
    what: 'an unknown task',
    change: { 'spec.task': 'poetry' },
    says: /spec\.task: Unsupported value: "poetry": supported values: "imageClassification"/,
  },
  {
    what: 'an unknown engine',
    change: { 'spec.trainers.engine': 'torch' },
    says: /spec\.trainers\.engine: Unsupported value: "torch": supported values: "tensorflow"/,
  },
  {
    what: 'an unknown format',
    change: { 'spec.output': { formats: ['pickle'] } },
    says: /spec\.output\.formats\[0\]: Unsupported value: "pickle": supported values: "tfjs"/,
  },
  {
    what: 'no trainers',
    change: { 'spec.trainers.replicas': 0 },
    says: /trainers\.replicas must be at least 1; .*set spec\.suspend to true/,
  },
  {
    what: 'trainers.min above the number of shards',
    change: { 'spec.trainers.replicas': 9, 'spec.trainers.min': 9, 'spec.trainers.max': undefined },
    says: /trainers\.min must be at most data\.shards/,
  },
  {
    what: 'fewer replicas than trainers.min',
    change: { 'spec.trainers.min': 3 },
    says: /trainers\.min <= trainers\.replicas <= trainers\.max is expected/,
  },
  {
    what: 'two optimizers',
    change: { 'spec.train.optimizer': { sgd: { learningRate: 1 }, adamw: { learningRate: 1 } } },
    says: /spec\.train\.optimizer: Invalid value: .*exactly one of .*sgd.*adamw/,
  },
  {
    what: 'a preset and stages',
    change: { 'spec.train.schedule.preset': 'full' },
    says: /spec\.train\.schedule: Invalid value: .*exactly one of preset, stages/,
  },
  {
    what: 'a stage without epochs or steps',
    change: { 'spec.train.schedule': { stages: [{ name: 'head', trainable: ['head/**'] }] } },
    says: /spec\.train\.schedule\.stages\[0\]: Invalid value: .*exactly one of epochs, steps/,
  },
  {
    what: 'a mistyped selector',
    change: { 'spec.train.schedule': { stages: [{ name: 'head', trainable: ['lst(1)'], epochs: 1 }] } },
    says: /trainable\[0\]: Invalid value: "lst\(1\)"/,
  },
  {
    what: 'a source without a scheme',
    change: { 'spec.data.source': 'lesions' },
    says: /spec\.data\.source: Invalid value: "lesions"/,
  },
  { what: 'no data', change: { 'spec.data': undefined }, says: /spec\.data: Required value/ },
  {
    what: 'a learning rate of 0',
    change: { 'spec.train.optimizer': { adamw: { learningRate: 0 } } },
    says: /spec\.train\.optimizer\.adamw\.learningRate: Invalid value: 0.* greater than 0/,
  },
  {
    what: 'a string instead of a number',
    change: { 'spec.data.shards': 'eight' },
    says: /spec\.data\.shards: Invalid value: "string".*integer/,
  },
  {
    what: 'an invalid Kubernetes quantity',
    change: { 'spec.trainers.resources': { limits: { memory: '4GB' } } },
    says: /spec\.trainers\.resources\.limits\.memory: Invalid value: "4GB"/,
  },
  {
    what: 'a deadline of 0',
    change: { 'spec.activeDeadlineSeconds': 0 },
    says: /spec\.activeDeadlineSeconds: Invalid value: 0.*greater than or equal to 1/,
  },
  {
    what: 'a name of 41 characters',
    change: { 'metadata.name': 'a'.repeat(41) },
    says: /metadata\.name: .*40/,
  },
  {
    what: 'a name with a dot',
    change: { 'metadata.name': 'digits.v2' },
    says: /metadata\.name: Invalid value: "digits\.v2"/,
  },
];

/** Rejected updates to an existing job. */
export const refusedChanges: readonly RefusedJob[] = [
  {
    what: 'another data source',
    change: { 'spec.data.source': 'file:others' },
    says: /data cannot be changed; create another job/,
  },
  {
    what: 'another seed',
    change: { 'spec.train.seed': 8 },
    says: /train cannot be changed; create another job/,
  },
  {
    what: 'another workspace',
    change: { 'spec.workspace': { pvc: 'another' } },
    says: /workspace cannot be changed; create another job/,
  },
  {
    what: 'more memory for trainers',
    change: { 'spec.trainers.resources': { limits: { memory: '4Gi' } } },
    says: /trainers\.resources cannot be changed; create another job/,
  },
  {
    what: 'different trainer cache settings',
    change: { 'spec.trainers.cache': { disk: '0' } },
    says: /trainers\.cache cannot be changed; create another job/,
  },
  {
    what: 'a different checkpoint interval',
    change: { 'spec.snapshot.everySeconds': 5 },
    says: /snapshot cannot be changed; create another job/,
  },
];

/** Returns a copy of the job with the change applied. */
export function changed(job: object, change: RefusedJob['change']): object {
  const copy = structuredClone(job) as Record<string, unknown>;
  for (const [field, value] of Object.entries(change)) {
    const keys = field.split('.');
    const last = keys.pop() ?? '';
    const parent = keys.reduce((inside, key) => {
      inside[key] ??= {};
      return inside[key] as Record<string, unknown>;
    }, copy);
    if (value === undefined) delete parent[last];
    else parent[last] = value;
  }
  return copy;
}
