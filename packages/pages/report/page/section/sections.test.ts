import assert from 'node:assert/strict';
import { test } from 'node:test';
import { noFeatureGain } from '@thaw/coordinator/core/stages/feature-gain.ts';
import { someData, someTest } from '@thaw/coordinator/testing/some-page-data.ts';
import type { Report, StageReport } from '@thaw/results/report.ts';
import { goldenFile } from '../../../../../test/support/golden.ts';
import type { Section } from '../../../parts.ts';
import { imageCode } from '../../image-code.ts';
import { retainedStageCount, shownSelection } from '../../trained-blocks.ts';
import type { PageData } from '../page-data.ts';
import { badSamplesSection } from './bad-samples.ts';
import { calibrationSection } from './calibration.ts';
import { curvesSection } from './curves.ts';
import { featureCacheSection } from './feature-cache.ts';
import { forgettingSection } from './forgetting.ts';
import { mistakesSection } from './mistakes.ts';
import { nearDuplicatesSection } from './near-duplicates.ts';
import { rankingSection } from './ranking.ts';
import { reproduceSection } from './reproduce.ts';
import { stagesSection } from './stages.ts';
import { summaryHeader } from './summary.ts';
import { testResultsSection } from './test-results.ts';

const golden = goldenFile(import.meta.url);

/** The words of a section as people read them. */
function wordsOf({ body }: Section): string {
  const parts = [body].flat(9) as readonly ({ readonly text: string } | string | null | undefined)[];
  return parts
    .map((part) => (typeof part === 'string' ? part : (part?.text ?? '')))
    .join(' ')
    .replace(/<[^>]*>/g, ' ')
    .replaceAll('&#39;', "'")
    .replace(/\s+/g, ' ')
    .trim();
}

const usual = someData();

function data(report: Partial<Report> = {}, test: Partial<Report['test']> = {}): PageData {
  return { ...usual, report: { ...usual.report, ...report, test: { ...usual.report.test, ...test } } };
}

test('skipped samples are counted per split, and the first ones are listed', () => {
  const listed = [{ split: 'train', id: 'a.png', reason: 'torn' }] as const;
  const badSamples = { counts: { train: 2, validation: 0, test: 1 }, listed };
  const words = wordsOf(badSamplesSection(data({ badSamples, missingSamples: { count: 1, listed: ['b.png'] } })));
  golden('skipped samples', words);
  assert.match(words, / 1 % .* first 2 .* a\.png train torn b\.png .*missing$/);
  assert.equal(wordsOf(badSamplesSection(data())), 'None: all 140 samples could be read.');
  const job = { ...usual.job, data: { ...usual.job.data, maxBadSamples: 0.07 } };
  assert.match(wordsOf(badSamplesSection({ ...data({ badSamples }), job })), /allows 7 %/);
});

test('the calibration section compares confidence with accuracy', () => {
  const verdict = (confidence: number, correct: number) => {
    const calibration = [{ count: 100, correct, confidence }];
    const [section] = calibrationSection(data({}, { calibration } as never));
    return section ? wordsOf(section) : '';
  };
  assert.match(verdict(0.9, 70), /confidence is 90\.0 % .* 70\.0 %\. .*overconfident/);
  assert.match(verdict(0.6, 70), /underconfident/);
  assert.match(verdict(0.71, 70), /well calibrated/);
  assert.match(verdict(0.9, 70), /0\.2000 expected calibration error/);
});

test("the epoch table has a row per epoch, with a star on each stage's best epoch", () => {
  const words = wordsOf(curvesSection(data()));
  // Of ten samples 5, 8, 7 and 9 were right.
  assert.match(words, / 1 head [\d.]+ 0\.5000 60\.0 % 50\.0 %/);
  assert.match(words, / 2 ★ head [\d.]+ 0\.2000 60\.0 % 80\.0 %/);
  assert.match(words, / 1 block .* 2 ★ block [\d.]+ 0\.1000 60\.0 % 90\.0 %/);
});

test('the feature cache section shows cache usage and omits counters that are zero', () => {
  const choice = {
    level: 'conv',
    chosen: 'compute',
    otherBits: false,
    times: 2,
    readSeconds: 0.002,
    computeSeconds: 0.001,
  };
  const gain = {
    ...noFeatureGain,
    computed: 1,
    fromMemory: 2000,
    fromDisk: 3,
    read: 2003,
    savedSeconds: 75,
    misses: 4,
  };
  const words = wordsOf(featureCacheSection(data({ featureCache: { ...gain, choices: [choice] } as never })));
  golden('feature cache', words);
  assert.match(words, /did not fit 4 samples .* 2,003 samples/);
  assert.match(words, /conv recomputed, which is faster 2\.00 ms 1\.00 ms 2$/);
  assert.doesNotMatch(words, /corrupt|verified|cached on disk \d/);
  assert.match(wordsOf(featureCacheSection(data())), /^This run cached no/);
});

test('the forgetting section shows the accuracy on the previous task before and after fine-tuning', () => {
  const figures = { accuracy: 0.9, count: 50, loss: 1 };
  const words = (maxDrop: number | null, onExceed: 'stop' | 'rollback') => {
    const oldTask = { before: figures, after: { ...figures, accuracy: 0.8 }, maxDrop, onExceed };
    const [section] = forgettingSection(data({ oldTask } as never));
    return section ? wordsOf(section) : '';
  };
  assert.match(words(0.05, 'rollback'), / 90\.0 % on 50 samples .* 80\.0 %\. .*rolled back .* 5\.0 points/);
  assert.match(words(0.05, 'stop'), /A stage ends when/);
  assert.match(words(null, 'stop'), /only monitored/);
  assert.deepEqual(forgettingSection(data()), []);
});

test('the mistakes section states how many mistakes there are and how many are shown', () => {
  const mistake = { id: 'a.png', truth: 'cat', prediction: 'dog', probability: 0.9 };
  const words = (count: number, shown: number) =>
    wordsOf(mistakesSection(data({}, { count, accuracy: 0.9, worstMistakes: Array(shown).fill(mistake) })));
  assert.match(words(10, 1), / 1 test sample\. .*come first/);
  assert.match(words(30, 2), / 3 test samples\. .* 2 of /);
  assert.match(words(30, 2), / cat predicted as dog 90\.0 % confidence a\.png /);
  assert.match(words(30, 0), / 3 test samples\. .*not report which\.$/);
  assert.match(words(4, 0), /^[^.]*no mistake[^.]*\.$/);
});

test('the near-duplicates section shows the similar pairs and the number of samples compared', () => {
  const pair = { set: 'test', id: 'a', other: { set: 'train', id: 'b' }, likeness: 0.9987 };
  const check = { compared: { train: 100, test: 10 }, found: { test: 1, validation: 2 }, listed: [pair] };
  const none = { kind: 'none', reason: 'x' } as const;
  const shown = { ...data({ nearDuplicates: check } as never), nearDuplicatePairs: [[none, none]] } as PageData;
  const words = wordsOf(nearDuplicatesSection(shown));
  golden('near-duplicates', words);
  assert.match(words, / 99\.87 % similar test: a train: b$/);
});

test('the report shows the gradient-to-weight ratio by which each model block was ranked', () => {
  const ranking = { samples: 64, blocks: [{ block: 'top', ratio: 0.25, gradient: 0.5, weights: 2 }] };
  const [section] = rankingSection(data({ ranking }));
  assert.match(section ? wordsOf(section) : '', / 64 training samples, .* top 0\.25 0\.5 2$/);
  const stages = [{}, { rolledBack: {} }, {}] as unknown as Report['stages'];
  assert.equal(retainedStageCount({ stages }), 2);
  const job = { stages: [{ select: ['head/**', 'ranked(1)'] }] } as unknown as PageData['job'];
  assert.deepEqual(shownSelection(job, {}, 0), ['head/**', 'ranked(1)']);
  assert.deepEqual(shownSelection(job, { ranking }, 0), ['head/**', 'block(top)']);
  assert.deepEqual(shownSelection(job, {}, 1), []);
});

test('the per-class table shows which other class each class is most often confused with', () => {
  const words = wordsOf(testResultsSection(data({}, { ...someTest(['cat', 'dog', 'cow']), badSamples: 1 })));
  assert.match(words, / epoch 2 of stage &quot;block&quot;, .* 30 held-out .* 1 unreadable /);
  assert.match(words, / cat 90\.0 % 90\.0 % 0\.9000 10 dog \(1\) dog 90\.0 % 90\.0 % 0\.9000 10 cow \(1\)/);
});

test("the model card's example code preprocesses images as in training", () => {
  const settings = {
    height: 4,
    width: 6,
    resize: 'squash',
    channelOrder: 'bgr',
    scale: 0.5,
    mean: [1, 2, 3],
    std: [4, 5, 6],
  };
  const code = (written: readonly string[], possible: readonly string[], ending = 'softmax') =>
    imageCode(settings as never, { written, possible, ending } as never).join('\n');
  const all = code(['keras'], ['keras', 'timm', 'tfjs']);
  assert.match(all, /\[\.\.\., ::-1\]\n {4}return \(\(pixels \* 0\.5 - \[1, 2, 3\]\) \/ \[4, 5, 6\]\)/);
  assert.match(all, /\[4, 6, 3\], 'float32'\)\.reverse\(2\);/);
  assert.match(all, /\nKeras:\n/);
  assert.match(all, /PyTorch, with `pip install timm`, after `thaw model export THIS-FOLDER --format timm`:/);
  assert.match(all, /\.softmax\(-1\)\[0\]/);
  assert.match(code([], ['timm'], 'sigmoid'), /\.sigmoid\(\)\[0\]/);
  assert.equal(code(['onnx'], ['onnx']), '');
  assert.doesNotMatch(code([], ['tfjs']), /Python/);
  assert.ok(all.includes('pixels.mul(0.5).sub([1, 2, 3]).div([4, 5, 6])'));
  const inOrder = imageCode({ ...settings, channelOrder: 'rgb' } as never, {
    written: [],
    possible: ['keras', 'tfjs'],
    ending: 'softmax',
  });
  assert.doesNotMatch(inOrder.join(), /::-1|reverse/);
});

test('the calibration section warns about overconfident and underconfident bins even if they cancel out', () => {
  const calibration = [
    { count: 0, correct: 0, confidence: 0 },
    { count: 10, correct: 8, confidence: 0.6 },
    { count: 10, correct: 7, confidence: 0.9 },
  ];
  const [words = ''] = calibrationSection(data({}, { calibration })).map(wordsOf);
  assert.match(words, /not in every/);
  assert.match(words, / 0–33 % 0 0 – – 33–67 % 10 8 60\.0 % 80\.0 % 67–100 % 10 7 90\.0 % 70\.0 %$/);
});

test('the epoch table is thinned out for a run of more than 1,000 epochs', () => {
  const shown = data({ stages: usual.report.stages.map((stage, i) => ({ ...stage, epochs: i === 0 ? 1002 : 0 })) });
  const epochs = Array.from({ length: 1002 }, (_, epoch) => ({ ...shown.history.epochs[0], epoch, validation: null }));
  const words = wordsOf(curvesSection({ ...shown, history: { epochs, epochsMissing: 0 } } as PageData));
  const numbers = [...words.matchAll(/(\d+)(?: ★)? head [\d.]+ –/g)].map(([, number]) => Number(number));
  assert.deepEqual(
    [numbers.slice(0, 6), numbers.slice(-3)],
    [
      [1, 2, 3, 4, 5, 7],
      [999, 1001, 1002],
    ],
  );
  assert.match(words, /One epoch in 2 /);
});

test('the forgetting section has a row for each epoch that evaluated the previous task', () => {
  const shown = data({ oldTask: { before: { accuracy: 0.9, count: 50 }, after: null, maxDrop: null } } as never);
  const retention = { accuracy: 0.85, drop: 0.05 };
  const epochs = shown.history.epochs.map((one) => (one.epoch === 2 ? { ...one, retention } : one));
  const [words = ''] = forgettingSection({ ...shown, history: { epochs, epochsMissing: 0 } } as PageData).map(wordsOf);
  assert.match(words, /50 samples of the previous task\. .* points lost 1 block 85\.0 % 5\.0$/);
});

test('a decrease in loss is shown as an improvement for the stage', () => {
  const { report, ...shown } = data();
  const stages = report.stages.map((stage) => ({ ...stage, best: { ...stage.best, metric: 'loss', value: 0.15 } }));
  const { body } = stagesSection({ ...shown, report: { ...report, stages } });
  assert.match(JSON.stringify(body), /0\.2000 → <b>0\.1500<\/b> <em class=\\"better\\">−0\.0500</);
});

test('a wrong QA prediction is shown with the correct answer highlighted in the context', () => {
  const thumbnails = [{ kind: 'asked', question: 'Who?', before: 'It was ', found: 'Ada', after: '.' }] as const;
  const shown = data({}, { worstMistakes: [{ id: 'q', truth: 'Ada', prediction: 'It' }] });
  const section = mistakesSection({ ...shown, thumbnails });
  assert.match(wordsOf(section), / Who\? It was Ada \. expected: Ada predicted: It q$/);
  assert.match(JSON.stringify(section.body), /mistakes large.*<mark>Ada<\/mark>/);
  const marked = data({}, { worstMistakes: [{ id: 'a.png', prediction: '1 missed' }] });
  assert.match(wordsOf(mistakesSection(marked)), /^Ground truth/);
});

test('the test results section states how many crops each prediction is averaged over', () => {
  const { perClass = [], ...figures } = someTest(['cat', 'dog']);
  const counted = perClass.map((one, i) =>
    i === 0 ? { ...one, samples: { train: 70, validation: 9, test: 8 } } : one,
  );
  const tables = [{ title: 'By size', columns: ['size', 'AP'], rows: [['small', 5]] }];
  const words = wordsOf(
    testResultsSection(data({ testViews: { clips: 1, crops: 3 } }, { ...figures, perClass: counted, tables })),
  );
  assert.match(words, /averaged over 3 crops\./);
  assert.match(words, / 10 70 dog \(1\) dog .* 10 – cat \(1\) By size size AP small 5$/);
});

test('the report header shows why a model was not deployed and which --set options to try next', () => {
  const advice = { reason: 'it still learns', set: ['epochs=6', 'data.augment=[{flip: {}}]'] };
  const body = summaryHeader(data({ advice, serving: { isServed: false, reason: 'no better' } }));
  assert.match(
    wordsOf({ id: '', title: '', body }),
    /not served: no better\. .*: it still learns\. --set epochs=6 --set 'data\.augment=\[\{flip: \{\}\}\]'$/,
  );
});

test('the epoch table shows only the main metrics, with a dash for a missing value', () => {
  const [first] = usual.history.epochs;
  const epochs = [
    { ...first, validation: null },
    { ...first, epoch: 1, seconds: 3, validation: { loss: 0.25, accuracy: 0.75, top5: 1, count: 4 } },
  ];
  const words = wordsOf(curvesSection({ ...usual, history: { epochs, epochsMissing: 0 } } as PageData));
  assert.match(
    words,
    / validation accuracy learning rate time 1 head 0\.5000 – 60\.0 % – 0\.01 2\.0 s 2 ★ head 0\.5000 0\.2500 60\.0 % 75\.0 % 0\.01 3\.0 s$/,
  );
});

test('the feature cache section reports corrupt entries and features recomputed after a bitwise mismatch', () => {
  const choices = [
    { level: 'conv', chosen: 'compute', otherBits: true, times: 2, readSeconds: Number.NaN, computeSeconds: 0.001 },
  ] as const;
  const featureCache = { ...noFeatureGain, fromDisk: 1, corrupt: 5, memoryBytes: 7, writtenBytes: 9, choices };
  const words = wordsOf(featureCacheSection(data({ featureCache })));
  assert.match(words, /memory 7 \w+ .*cached on disk 9 \w+ .*corrupt 5 /);
  assert.match(words, /conv recomputed: not bitwise .* – 1\.00 ms 2$/);
  assert.match(wordsOf(featureCacheSection(data({ featureCache: undefined } as never))), /^This run cached no/);
});

test('the near-duplicate check is reported as not run if it compared no samples', () => {
  const nearDuplicates = {
    compared: { train: 0, validation: 0, test: 0 },
    found: { validation: 0, test: 0 },
    listed: [],
  };
  assert.match(wordsOf(nearDuplicatesSection(data({ nearDuplicates }))), /^Not checked/);
});

test('the reproducibility section lists the digests, engine, seed and shard count', () => {
  const digests = {
    weightsDigest: 'sha256:w',
    jobDigest: 'sha256:j',
    dataDigest: 'sha256:d',
    modelDigest: 'sha256:m',
  } as const;
  const said = [
    'weights sha256:w job sha256:j data sha256:d file:data: 100 train, 20 validation, 20 test',
    'pretrained model sha256:m file:model: made up engine class cpu, 1, on cpu (avx2), 1 thread',
    'determinism check abc seed, shards 7, 8 trainers trainer-0, trainer-1 run 01TEST',
  ];
  assert.ok(wordsOf(reproduceSection(data(digests))).includes(said.join(' ')));
  const engineClass = { ...usual.report.engineClass, gpu: 'T4', cpuFeatures: '', threads: 4 };
  assert.match(wordsOf(reproduceSection(data({ engineClass }))), / on T4, 4 threads /);
});

test("each stage's summary shows its trainable layers, settings and time breakdown", () => {
  const words = wordsOf(stagesSection(data()));
  const facts =
    'trainable head/** optimizer sgd, learning rate 0.1, constant schedule epochs 2, best: epoch 2 steps 8 time ';
  const times = words.split(facts).map((rest) => rest.split(' ')[0]);
  assert.deepEqual(times.slice(1), ['12.0', '9.0']);
  // Each of two epochs has 1 s for features, 2 s to compute, 0.5 s to exchange and 0.1 s to apply.
  assert.match(words, / block 0\.0 s 2\.0 s 4\.0 s 1\.0 s 0\.2 s 1\.8 s 9\.0 s$/);
});

test("a rolled-back stage's summary shows its metric drop and the state that was restored", () => {
  const [head, block] = usual.report.stages as [StageReport, StageReport];
  const card = (epoch: number, toEpoch: number | null) => {
    const undone = {
      ...block,
      best: { ...block.best, epoch, value: 0.7 },
      rolledBack: { drop: 0.3, maxDrop: 0.1, toEpoch },
    };
    return JSON.stringify(stagesSection(data({ stages: [head, undone] })).body).split('<article>')[2] ?? '';
  };
  assert.match(card(1, null), /"worse\\">−10\.0 points.*<dd>2<\/dd>.*pretrained weights.*untrained head:/);
  assert.match(card(4, 1), /<dd>2<\/dd>.*to the state of epoch 2 of stage &quot;head&quot;:/);
});

test('the report header shows the test accuracy, run time, step count and trainer count', () => {
  const words = wordsOf({ id: '', title: '', body: summaryHeader(data({}, { accuracy: 0.57, count: 100 })) });
  assert.match(
    words,
    / test accuracy 57\.0 % 57 of 100 correct .* time 30\.0 s 21\.0 s of it training steps 16 in 4 epochs trainers 2 cpu /,
  );
});

test('the report header shows warnings before the test metric and its confidence interval', () => {
  const concerns = [{ kind: 'withinNoise', reason: 'too close' }] as const;
  const words = (units: number, intervals = {}) =>
    wordsOf({
      id: '',
      title: '',
      body: summaryHeader(data({ concerns }, { uncertainty: { level: 0.95, method: 'wilson', units, intervals } })),
    });
  assert.match(words(100, { accuracy: [0.472, 0.663] }), /too close.* test accuracy .* 47\.2 % to 66\.3 %/);
  assert.match(words(1), /cannot be estimated from 1 sample/);
});

test("a detector's test section has a precision-recall curve that marks its confidence threshold", () => {
  const point = { threshold: 0.31, precision: 0.8, recall: 0.5 };
  const operatingPoint = { ...point, isTuned: true, labeled: 8, predicted: 5, correct: 4 };
  const words = wordsOf(testResultsSection(data({}, { operatingPoint, precisionRecall: [point] })));
  assert.match(words, /precision 80\.0 %, recall 50\.0 %.* marks confidence 0\.31.* validation set/);
});

test('the report lists the most confused class pairs for a dataset with many classes', () => {
  const section = (classes: number, changes = {}) =>
    testResultsSection(data({}, { ...someTest(Array.from({ length: classes }, (_, i) => `c${i}`)), ...changes }));
  assert.match(wordsOf(section(31)), / 31 classes .* 30 most .* of 31;/);
  assert.match(wordsOf(section(21, { confusedPairs: [] })), /No misclassifications/);
});

test('the per-class table shows dashes instead of NaN for a class without test samples', () => {
  const perClass = [{ class: 'no', precision: 0, recall: 0, f1: 0, support: 0 }];
  const confusedPairs = [5, 2].map((count) => ({ truth: 'no', prediction: `c${count}`, count, share: 0.1 }));
  const section = testResultsSection(data({}, { perClass, confusedPairs }));
  assert.doesNotMatch(JSON.stringify(section.body), /NaN/);
  assert.match(wordsOf(section), / no – – – 0 c5 \(5\)$/);
});

test('missing and unreadable samples are reported separately', () => {
  const missing = badSamplesSection(data({ missingSamples: { count: 1, listed: ['b.png'] } }));
  assert.equal(missing.title, 'Skipped samples');
  golden('missing samples only', wordsOf(missing));
  const badSamples = {
    counts: { train: 1, validation: 0, test: 0 },
    listed: [{ split: 'train', id: 'a', reason: 'torn' }],
  } as const;
  golden('unreadable samples only', wordsOf(badSamplesSection(data({ badSamples }))));
  const both = data({ badSamples, missingSamples: { count: 1, listed: ['b.png'] } });
  golden('missing and unreadable samples', wordsOf(badSamplesSection(both)));
});

test('the mistakes section uses different layouts for regression, text and localization errors', () => {
  const { accuracy: _accuracy, ...figures } = usual.report.test;
  const section = (mistake: object) => {
    const report = { ...usual.report, test: { ...figures, worstMistakes: [{ id: 'a', ...mistake }] } };
    return mistakesSection({ ...usual, report, thumbnails: [{ kind: 'none', reason: 'gone' }] });
  };
  golden('regression errors', wordsOf(section({ truth: '3', prediction: '7' })));
  assert.match(wordsOf(section({ figures: { perplexity: 9 } })), /predicted worst/);
  assert.match(JSON.stringify(section({ prediction: '1 missed' }).body), /mistakes large.*<p>1 missed<\/p>/);
});

test("epochs missing from the event log still count toward the report header's epoch total", () => {
  const epochs = usual.history.epochs.map((one, i) => (i === 0 ? { ...one, parts: null } : one));
  const shown = { ...usual, history: { epochs, epochsMissing: 2 } };
  assert.match(summaryHeader(shown).text, /in 6 epochs/);
  assert.match(wordsOf(stagesSection(shown)), / 3 epochs .*no breakdown/);
  assert.doesNotMatch(wordsOf(stagesSection(usual)), /no breakdown/);
});

test('the report omits the accuracy column and confidence interval for a task with no accuracy metric', () => {
  const epochs = usual.history.epochs.map(({ accuracy: _accuracy, ...one }) => one);
  assert.doesNotMatch(wordsOf(curvesSection({ ...usual, history: { epochs, epochsMissing: 0 } })), /training accuracy/);
  const { accuracy: _accuracy, ...figures } = usual.report.test;
  assert.doesNotMatch(summaryHeader({ ...usual, report: { ...usual.report, test: figures } }).text, /Wilson/);
});

test('the report has a feature cache section even if the cache saved no time', () => {
  for (const read of [{ fromMemory: 5 }, { fromDisk: 5 }]) {
    const featureCache = { ...noFeatureGain, computed: 5, ...read };
    assert.match(wordsOf(featureCacheSection(data({ featureCache }))), /computed 5 samples/);
  }
});
