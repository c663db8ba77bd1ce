import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { describe, it } from 'node:test';
import { noFeatureGain } from '@thaw/coordinator/core/stages/feature-gain.ts';
import { someData, someTest } from '@thaw/coordinator/testing/some-page-data.ts';
import type { Loss } from '@thaw/graph/output-spec.ts';
import type { LevelChoice } from '@thaw/results/report.ts';
import { calibrationMetrics } from '@thaw/tasks/objectives/classification/calibration-and-mistakes.ts';
import { plainCrossEntropy } from '@thaw/tasks/objectives/classification/losses.ts';
import { objectiveOf } from '@thaw/tasks/tasks.ts';
import { heatClass } from '../../chart/heat-table.ts';
import { sortScript } from '../../sort-script.ts';
import type { PageData } from './page-data.ts';
import { reportPage } from './report-page.ts';

/** Where the lines of a chart begin, in pixels from its left. */
const plotLeft = 50;

const hostile = [
  '<script>alert(1)</script>',
  '"><img src=x onerror=alert(1)>',
  "' onmouseover='alert(1)",
  '</style></title><svg/onload=alert(1)>',
  '&lt;b&gt;',
  '\u202egnp.exe',
];

const aChoice = (level: string): LevelChoice => ({
  level,
  chosen: 'read',
  otherBits: false,
  times: 2,
  readSeconds: 0.001,
  computeSeconds: 0.04,
});

/** Every text that comes from a job, a file or a machine is hostile. */
function hostileData(): PageData {
  const all = hostile.join(' ');
  const { report, job, ...data } = someData({ test: someTest(hostile) });
  const engineClass = { ...report.engineClass, engine: all, version: all, device: all, cpuFeatures: all };
  const mistake = (id: string) => ({ id, truth: all, prediction: all, probability: 0.9 });
  const listed = hostile.map((id) => ({ split: 'train' as const, id, reason: all }));
  return {
    ...data,
    origin: all,
    job: {
      ...job,
      name: all,
      stages: job.stages.map((stage) => ({ ...stage, select: hostile })),
      data: { ...job.data, source: all },
    },
    report: {
      ...report,
      name: all,
      uid: all,
      engineClass,
      probeDigest: all,
      warnings: hostile,
      trainers: hostile,
      stages: report.stages.map((stage) => ({ ...stage, name: all, ended: all })),
      test: { ...report.test, worstMistakes: hostile.map(mistake) },
      featureCache: { ...noFeatureGain, computed: 1, choices: hostile.map(aChoice) },
      badSamples: { counts: { train: listed.length, validation: 0, test: 0 }, listed },
    },
    thumbnails: hostile.map((reason) => ({ kind: 'none', reason })),
  };
}

describe('names that contain HTML', () => {
  const page = reportPage(hostileData());

  it('are escaped, and create no tags or attributes', () => {
    for (const name of hostile.slice(0, 4)) assert.ok(!page.includes(name), name);
    assert.ok(page.includes('&lt;script&gt;alert(1)&lt;/script&gt;'));
    assert.ok(page.includes('&amp;lt;b&amp;gt;'));
    assert.ok(!page.includes('\u202e'));
    const withoutTexts = page.replace(/>[^<]*/g, '>').replace(/"[^"]*"/g, '""');
    assert.equal(/\bon\w+=|alert/.exec(withoutTexts), null);
  });

  it('inject no script, style or embedded element into the page', () => {
    for (const tag of ['script', 'style']) assert.equal(page.match(new RegExp(`<${tag}\\b`, 'g'))?.length, 1, tag);
    assert.equal(page.slice(0, page.indexOf('<body>')).match(/<title/g)?.length, 1);
    assert.equal(/<(img|iframe|object|embed|link(?! rel="icon" href="data:,"))\b/.exec(page), null);
  });
});

describe('the report page', () => {
  it('has a Content Security Policy that allows only its own script and style, by hash', () => {
    const page = reportPage(someData());
    const policy = /http-equiv="Content-Security-Policy" content="([^"]*)"/.exec(page)?.[1] ?? '';
    for (const tag of ['script', 'style']) {
      const text = new RegExp(`<${tag}>([\\s\\S]*?)</${tag}>`).exec(page)?.[1] ?? '';
      const digest = createHash('sha256').update(text).digest('base64');
      assert.ok(policy.includes(`${tag}-src &#39;sha256-${digest}&#39;`), tag);
    }
    assert.ok(policy.startsWith('default-src &#39;none&#39;; img-src data:;'));
    assert.equal(/https?:\/\/| style="/.exec(page), null);
  });

  it('has every section, and a title and a description in every chart', () => {
    const page = reportPage(someData());
    for (const id of [
      'curves',
      'stages',
      'feature-cache',
      'test',
      'mistakes',
      'calibration',
      'near-duplicates',
      'bad-samples',
      'reproduce',
    ]) {
      assert.ok(page.includes(`href="#${id}"`) && page.includes(`<section id="${id}"`), id);
    }
    for (const [chart, title, about] of page.matchAll(/<svg class="chart"[^>]*aria-labelledby="(\S+) (\S+)"/g)) {
      assert.ok(page.includes(`<title id="${title}">`) && page.includes(`<desc id="${about}">`), chart);
    }
    const ids = [...page.matchAll(/\bid="([^"]*)"/g)].map(([, id]) => id);
    assert.deepEqual(ids.length, new Set(ids).size, 'no id twice');
  });

  it('shows accuracy on the previous task if the job monitors forgetting', () => {
    const plain = someData();
    assert.ok(!reportPage(plain).includes('id="forgetting"'));
    const drops = [0, 0.05, 0.3, 0.1];
    const epochs = plain.history.epochs.map((one, i) => {
      const drop = drops[i] ?? 0;
      return { ...one, retention: { accuracy: 0.9 - drop, loss: 1, drop } };
    });
    const before = { loss: 0.2, accuracy: 0.9, balancedAccuracy: 0.9, macroF1: 0.9, auc: 0.9, count: 500 };
    const oldTask = { before, after: epochs[3]?.retention ?? null, maxDrop: 0.2, onExceed: 'stop' as const };
    const page = reportPage({ ...plain, report: { ...plain.report, oldTask }, history: { ...plain.history, epochs } });
    const section = /<section id="forgetting"[\s\S]*?<\/section>/.exec(page)?.[0] ?? '';
    assert.match(section, / 90\.0 % on 500 samples .*exported.* 80\.0 %/);
    assert.match(section, /stage ends .* 20\.0 points/);
    const places = [...section.matchAll(/<circle [^>]*cx="([\d.]+)"/g)].map(([, x]) => Number(x));
    assert.ok(places.length === 5 && places.every((x) => x > plotLeft), `${places}: beside the axis' numbers`);
    assert.match(section, /text-anchor="middle">0<\/text>/);
    assert.match(section, /previous task: from 90 % in epoch 0 to 80 % in epoch 2 of stage &quot;block&quot;/);
    assert.match(section, /tested and exported \(epoch 2 of stage &quot;block&quot;\)/);
    assert.match(section, /<td class="number">60\.0 %<\/td><td class="number">30\.0<\/td>/);
  });

  it('shows the unfreezing order and rolled-back stages', () => {
    const plain = someData();
    assert.doesNotMatch(reportPage(plain), /id="ranking"|rolled back/);
    const ranking = { samples: 256, blocks: [{ block: 'block_16', gradient: 0.5, weights: 2, ratio: 0.25 }] };
    const [head, block] = plain.report.stages;
    const rolledBack = { drop: 0.3, maxDrop: 0.1, toEpoch: 1 };
    const stages = [head, { ...block, rolledBack }] as typeof plain.report.stages;
    const job = { ...plain.job, stages: plain.job.stages.map((one) => ({ ...one, select: ['ranked(1)'] })) };
    const page = reportPage({ ...plain, job, report: { ...plain.report, ranking, stages } });
    assert.match(page, /<section id="ranking"[\s\S]*256 training samples[\s\S]*block_16[\s\S]*0\.25/);
    assert.match(page, /<code>block\(block_16\)<\/code>/);
    assert.match(page, /<dt>rolled back<\/dt><dd>[^<]* epoch 2 of stage &quot;head&quot;:/);
    assert.match(page, /fine-tuned in 1 stage;/);
  });

  it('shows the time saved by the feature cache, and whether features were read or recomputed', () => {
    const bare = { ...noFeatureGain, computed: 1000, read: 5000, fromMemory: 5500, fromDisk: 500, savedSeconds: 125 };
    const choices = [aChoice('pool'), { ...aChoice('relu'), chosen: 'compute' as const }];
    const full = { ...bare, proved: 64, misses: 3, choices };
    const [none, some, all] = [noFeatureGain, bare, full].map((featureCache) => {
      const page = reportPage(someData({ report: { featureCache } }));
      const section = /<section id="feature-cache".*?<\/section>/s.exec(page)?.[0] ?? '';
      return section.replace(/<[^>]*>/g, ' ').replace(/\s+/g, ' ');
    });
    assert.match(none ?? '', /This run cached no/);
    assert.match(
      some ?? '',
      /2 min 05 s of compute saved.*computed 1,000 samples read 5,500 from memory, 500 from disk/,
    );
    assert.doesNotMatch(some ?? '', /verified|did not fit|earlier run/);
    assert.match(all ?? '', /did not fit 3 samples.*verified 64 samples/);
    assert.match(all ?? '', /pool read 1.00 ms 40.00 ms 2 relu recomputed, which is faster 1.00 ms/);
  });

  it('shows a confusion matrix for up to 20 classes, and the most confused pairs for more', () => {
    const named = (count: number) => Array.from({ length: count }, (_, i) => `class ${i}`);
    const [small, large] = [20, 21].map((count) => reportPage(someData({ test: someTest(named(count)) })));
    const shown = [small, large].map((page) => [
      page?.includes('<table class="heat'),
      page?.includes('Most confused pairs'),
    ]);
    assert.deepEqual(shown, [[true, false], [false, true]]); // biome-ignore format: a matrix
  });

  it('marks stages that were reused from an earlier run', () => {
    const { report } = someData();
    const reused = { job: 'earlier', uid: '01OLD', trainedAt: '2026-01-04T10:00:00.000Z' };
    const withReused = (count: number): string => {
      const stages = report.stages.map((stage, i) => ({ ...stage, reused: i < count ? reused : null }));
      return reportPage(someData({ report: { stages, stepsReused: 8 * count } }));
    };
    const note = 'All stages were reused';
    const said = 'trained by earlier on 2026-01-04 10:00 UTC';
    const found = [0, 1, 2].map((count) => {
      const page = withReused(count);
      return [page.split(said).length - 1, page.includes('id="chart-time-title"'), page.includes(note)];
    });
    assert.deepEqual(found, [
      [0, true, false],
      [1, true, false],
      [2, false, true],
    ]);
    assert.match(withReused(1), /in 4 epochs, 8 of them reused/);
    assert.deepEqual(withReused(1).match(/(?<=<dt>)(original )?time(?=<\/dt><dd>\d)/g), ['original time', 'time']);
  });

  const brought = [
    ['continue', [5, 8, 7, 9], '80.0 % → 90.0 % +10.0 points validation accuracy'],
    ['continue', [8, 5, 7, 9], '50.0 % → 90.0 % +40.0 points validation accuracy'],
    ['restoreBest', [8, 5, 7, 6], '80.0 % → 70.0 % −10.0 points validation accuracy'],
  ] as const;
  for (const [onEnter, script, said] of brought) {
    it(`shows a stage's accuracy change (stage entered with "${onEnter}", epoch scores ${script} out of 10)`, () => {
      const { job, ...data } = someData({ script });
      const page = reportPage({ ...data, job: { ...job, stages: job.stages.map((stage) => ({ ...stage, onEnter })) } });
      const cards = [...page.matchAll(/<p class="stat">(.*?)<\/p>/g)].map(([, text]) => text?.replace(/<[^>]*>/g, ''));
      assert.deepEqual(cards.slice(0, 2), ['80.0 % validation accuracy after the best epoch', said]);
    });
  }

  it('renders without NaN or undefined for a run with no epochs and no test samples', () => {
    const empty = { count: 0, accuracy: 0, worstMistakes: [], calibration: [] };
    const page = reportPage({ ...someData({ test: empty }), history: { epochs: [], epochsMissing: 4 } });
    for (const said of ['No epoch was trained', 'recorded for 4 epochs', 'not tested']) {
      assert.ok(page.includes(said), said);
    }
    assert.equal(/NaN|Infinity|undefined/.exec(page.replace(/<script>[\s\S]*<\/script>/, '')), null);
  });
});

it('the report page has a tile for each metric of the task, in order', () => {
  const page = reportPage(someData());
  const tiles = [...page.matchAll(/<dt>([^<]*)<\/dt><dd><b>[^<]+<\/b><span>[^<]+</g)].map(([, title]) => title);
  const metrics = Object.values(objectiveOf('imageClassification').metrics).filter(({ isOptional }) => !isOptional);
  const titles = metrics.map(({ title }, i) => (i === 0 ? `test ${title}` : title));
  assert.deepEqual(tiles.slice(0, tiles.indexOf('test loss')), titles);
});

it("the test loss tile names the job's loss function", () => {
  const tile = (loss: Loss) =>
    /test loss<\/dt><dd><b>[^<]*<\/b><span>([^<]*)/.exec(reportPage(someData({ report: { loss } })))?.[1];
  assert.equal(tile(plainCrossEntropy), 'cross-entropy, in nats');
  assert.equal(tile({ kind: 'mse' }), 'mean squared error');
});

it('the confusion matrix shades a cell even for a 1% error rate, but leaves empty cells blank', () => {
  const cells = [
    heatClass(0, 9, true),
    heatClass(5, 10, true),
    heatClass(10, 10, true),
    heatClass(1, 100, false),
    heatClass(0, 0, false),
  ];
  assert.deepEqual(cells, ['nil', 'hit-5', 'hit-9', 'miss-1', 'nil']);
});

it('calibrationMetrics computes the expected calibration error from confidence bins', () => {
  const cells = [
    { count: 4, correct: 1, confidence: 0.5 },
    { count: 6, correct: 6, confidence: 0.9 },
  ];
  const { meanConfidence, accuracy, error } = calibrationMetrics(cells);
  assert.deepEqual([meanConfidence.toFixed(3), accuracy.toFixed(3), error.toFixed(3)], ['0.740', '0.700', '0.160']);
});

it('the report page shows calibration before and after temperature scaling', () => {
  const cells = (confidence: number) => [{ count: 100, correct: 80, confidence }];
  const errors = { errorBefore: 0.15, errorAfter: 0.01, crossEntropyBefore: 0.7, crossEntropyAfter: 0.5 };
  const calibrated = { temperature: 1.5, samples: 40, calibration: cells(0.81), ...errors };
  const page = reportPage(someData({ test: { calibration: cells(0.95), calibrated } }));
  const text = page.replace(/<[^>]*>/g, '');
  assert.match(text, /0\.0100 expected calibration error/);
  assert.match(text, /temperature of 1\.5, fitted on 40 validation samples/);
  assert.match(text, /Before scaling.* 0\.1500 .* 0\.7000; after .* 0\.0100 and 0\.5000\./);
});

describe('near-duplicates', () => {
  const compared = { train: 9, validation: 2, test: 3 };
  const textOf = (data: PageData): string => reportPage(data).replace(/<[^>]*>/g, '');

  it('are shown as pairs, with how many images were compared', () => {
    const pair = { set: 'test', id: 'cat/1.png', other: { set: 'train', id: 'cat/7.png' }, likeness: 0.9973 } as const;
    const nearDuplicates = { compared, found: { validation: 0, test: 2 }, listed: [pair, pair] };
    const gone = { kind: 'none', reason: 'gone' } as const;
    const text = textOf({ ...someData({ report: { nearDuplicates } }), nearDuplicatePairs: [[gone, gone]] });
    assert.match(text, /2 images in the test set and 0 in the validation set/);
    assert.match(text, /9 of 100 in train, 2 of 20 in validation, 3 of 20 in test\. The 1 most similar/);
    assert.match(text, /99\.73 % similar.*test: cat\/1\.png.*train: cat\/7\.png/s);
    const all = { ...someData({ report: { nearDuplicates } }), nearDuplicatePairs: Array(2).fill([gone, gone]) };
    assert.doesNotMatch(textOf(all), /most similar/);
  });

  it('are reported as "none found" or "not checked", depending on whether the check ran', () => {
    const nearDuplicates = { compared, found: { validation: 0, test: 0 }, listed: [] };
    assert.match(textOf(someData({ report: { nearDuplicates } })), /None among the images compared: 9 of 100 in train/);
    assert.match(textOf(someData()), /Near-duplicatesNot checked\./);
  });
});

it('the report page quotes the texts that a language model predicted worst, with HTML escaped', () => {
  const figures = { perplexity: 302.5, nextTokens: 0.079 };
  const data = someData({ test: { worstMistakes: [{ id: 'letter.txt#5', figures }] } });
  const page = reportPage({ ...data, thumbnails: [{ kind: 'quoted', text: 'Dear <b>Ann</b>,' }] });
  assert.match(
    page,
    /<blockquote>Dear &lt;b&gt;Ann&lt;\/b&gt;,<\/blockquote><p>perplexity 302.50?, token accuracy 7.9 %<\/p>/,
  );
});

it("the report page shows a language model's completions before and after training", () => {
  const completions = [{ prompt: 'Dear <Ann>,', before: ' the the', after: ' thank you' }];
  const baseline = { loss: 3.5, perplexity: 33.1, count: 20 };
  const data = someData({ report: { task: 'languageModeling', completions, baseline } });
  const test = { loss: 2.9, perplexity: 18.2, count: 20, epoch: 1, badSamples: 0, worstMistakes: [] };
  const page = reportPage({ ...data, report: { ...data.report, test } });
  assert.match(page, /<blockquote><b>Dear &lt;Ann&gt;,<\/b><\/blockquote>.*> the the<\/blockquote>.*> thank you</s);
  assert.match(page, /test perplexity<\/dt><dd><b>18\.200<\/b><span>33\.100 before training/);
  assert.match(page, /The prompts .*test set/);
});

it('long report tables are sortable, and numeric columns sort by their raw values', () => {
  const { perClass = [], ...figures } = someTest(Array.from({ length: 21 }, (_, i) => `c${i}`));
  const counted = perClass.map((one) => ({ ...one, samples: { train: 7000, validation: 9, test: 8 } }));
  const badSamples = {
    counts: { train: 1, validation: 0, test: 0 },
    listed: [{ split: 'train', id: 'a', reason: 'torn' }],
  } as const;
  const page = reportPage(someData({ test: { ...figures, perClass: counted }, report: { badSamples } }));
  const sortable = [...page.matchAll(/<table class="sortable">.*?<\/thead>/gs)].map(([head]) =>
    [...head.matchAll(/class="number">([^<]*)/g)].map(([, title]) => title),
  );
  assert.deepEqual(sortable, [
    ['samples', 'share of class'],
    ['precision', 'recall', 'F1', 'samples', 'training samples'],
    [],
  ]);
  assert.ok(page.includes('data-value="7000"') && page.includes(`<script>${sortScript}</script>`));
});
