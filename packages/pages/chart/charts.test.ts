import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { EpochMetrics } from '@thaw/results/run-summary.ts';
import { goldenFile } from '../../../test/support/golden.ts';
import { chartsFrame, epochCharts, previousTaskChart } from '../epoch-charts.ts';
import type { Markup } from '../markup.ts';
import { dotChart } from './dot-chart.ts';
import { heatTable } from './heat-table.ts';
import { lineChart } from './line-chart.ts';
import { reliabilityChart } from './reliability-chart.ts';
import { stackedBars } from './stacked-bars.ts';

const golden = goldenFile(import.meta.url);

/** Numbers of the named attributes of each element of a kind. */
function shapes({ text }: Markup, element: string, ...names: readonly string[]): number[][] {
  return [...text.matchAll(new RegExp(`<${element} [^>]*>`, 'g'))].map(([tag]) =>
    names.map((name) => Number(new RegExp(` ${name}="([^"]*)"`).exec(tag)?.[1])),
  );
}

const titlesOf = ({ text }: Markup): string[] =>
  [...text.matchAll(/<title>([^<]*)<\/title>/g)].map(([, title]) => title as string);
/** What the texts of a class show, without their titles. */
const textsOf = ({ text }: Markup, kind: string): string[] =>
  [...text.matchAll(new RegExp(`<text class="${kind}".*?([^<>]*)</text>`, 'g'))].map(([, shown]) => shown as string);
const aboutOf = ({ text }: Markup): string =>
  `${/<figcaption>([^<]*)/.exec(text)?.[1]}: ${/<desc[^>]*>([^<]*)/.exec(text)?.[1]}`;
const frame = { id: 'a', title: 'a', description: 'b' };

test('a line chart draws larger values higher, and highlights the best points', () => {
  const points = [
    { x: 1, y: 1 },
    { x: 2, y: 3 },
    { x: 3, y: Number.NaN },
  ];
  const series = [{ name: 'loss', style: 1, points, highlights: [2] }] as const;
  const bands = [
    { name: 'head', from: 1, to: 2 },
    { name: 'all', from: 3, to: 3 },
  ];
  const chart = lineChart({ ...frame, series, bands, mark: { x: 2, label: 'chosen' }, yText: (y) => `${y}!` });
  const [first, best, ...others] = shapes(chart, 'circle', 'cx', 'cy', 'r') as [number[], number[]];
  assert.deepEqual(others, []);
  assert.ok((first[0] ?? 0) < (best[0] ?? 0) && (first[1] ?? 0) > (best[1] ?? 0) && (first[2] ?? 0) < (best[2] ?? 0));
  assert.deepEqual(titlesOf(chart), [
    'stage 1: head',
    'stage 2: all',
    'chosen',
    'epoch 1, loss: 1!',
    'epoch 2, loss: 3! (best of its stage)',
  ]);
  // Three epochs share the width from 50 to 388, and the first stage has two of them.
  const rects = shapes(chart, 'rect', 'x', 'width');
  assert.deepEqual(rects, [
    [50, 225.3],
    [275.3, 112.7],
  ]);
  assert.deepEqual(shapes(chart, 'line class="mark"', 'x1')[0], [best[0]]);
});

test("a chart shortens or omits a stage's label if the stage is too narrow for its full name", () => {
  // An epoch is a pixel wide, a letter 6.4, and the margins are 4.
  const lastEpochs = Object.entries({ head: 30, block: 60, third: 89, fourth: 106, fifth: 122, all: 338 });
  const bands = lastEpochs.map(([name, to], i) => ({ name, from: (lastEpochs[i - 1]?.[1] ?? 0) + 1, to }));
  const chart = lineChart({ ...frame, series: [], bands, mark: null, yText: String });
  assert.deepEqual(textsOf(chart, 'band-name'), ['head', 'blo…', '3', '4', '', 'all']);
});

test('a line chart draws point markers only for a series of at most 60 points', () => {
  const chart = (length: number, isFaint = false) => {
    const points = Array.from({ length }, (_, x) => ({ x, y: x }));
    const series = [{ name: 'loss', style: 1, points, highlights: [1], isFaint }] as const;
    return lineChart({ ...frame, series, bands: [], mark: null, yText: String });
  };
  // From 50 to 388 across, and from 214 up to 30.
  assert.match(chart(2).text, / d="M134\.5 214L303\.5 30"/);
  assert.deepEqual(
    [chart(60), chart(61), chart(2, true)].map((one) => shapes(one, 'circle').length),
    [60, 1, 0],
  );
});

test('stacked bars share one scale, and their segments are adjacent', () => {
  const rows = [
    { name: 'a', values: [1, 3], total: '4 s' },
    { name: 'b', values: [0, 2], total: '2 s' },
  ];
  const chart = stackedBars({ ...frame, rows, parts: ['read', 'compute'], text: (value) => `${value} s` });
  assert.deepEqual(shapes(chart, 'rect', 'x', 'width'), [
    [0, 100],
    [100, 300],
    [0, 200],
  ]);
  assert.deepEqual(titlesOf(chart), ['a, read: 1 s', 'a, compute: 3 s', 'b, compute: 2 s']);
  // A row is 44 high, with its name and its total above its bar.
  assert.match(chart.text, /viewBox="0 0 400 88"/);
  assert.deepEqual(
    [shapes(chart, 'text', 'y').flat(), shapes(chart, 'rect', 'y').flat()],
    [
      [15, 15, 59, 59],
      [21, 21, 65],
    ],
  );
  assert.deepEqual(chart.text.match(/fill-\S+(?=")/g), ['fill-1', 'fill-2', 'fill-2']);
  const long = stackedBars({
    ...frame,
    rows: [45, 44].map((length) => ({ name: 'x'.repeat(length), values: [0], total: '' })),
    parts: [],
    text: String,
  });
  assert.ok(long.text.includes(`>${'x'.repeat(43)}…<`));
  assert.deepEqual([textsOf(long, 'row-name')[1], shapes(long, 'rect')], ['x'.repeat(44), []]);
});

test('a perfectly calibrated model lies on the diagonal of the reliability diagram', () => {
  const cells = [
    { count: 0, correct: 0, confidence: 0 },
    { count: 4, correct: 3, confidence: 0.75 },
  ];
  const chart = reliabilityChart({ ...frame, cells });
  const [[cx = 0, cy = 0] = []] = shapes(chart, 'circle', 'cx', 'cy');
  // From 46 to 380 across, and from 236 up to 10.
  assert.deepEqual([cx, cy], [296.5, 66.5]);
  assert.deepEqual(titlesOf(chart), ['4 samples, mean confidence 75.0 %, accuracy 75.0 %']);
});

test('each confidence bin has an accuracy bar and a sample count bar', () => {
  const cells = [
    [0, 0],
    [1, 0],
    [100, 50],
    [50, 50],
  ].map(([count = 0, correct = 0]) => ({ count, correct, confidence: 0.5 }));
  const chart = reliabilityChart({ ...frame, cells });
  const bars = (kind: string) => shapes(chart, `rect class="${kind}"`, 'x', 'width', 'y', 'height');
  // A range is 83.5 wide, with a pixel left free on each side.
  assert.deepEqual(bars('soft-1'), [
    [130.5, 81.5, 236, 0],
    [214, 81.5, 123, 113],
    [297.5, 81.5, 10, 226],
  ]);
  // The fullest range reaches from 326 up to 280, and a single sample can still be seen.
  assert.deepEqual(bars('fill-6'), [
    [47, 81.5, 326, 0],
    [130.5, 81.5, 325, 1],
    [214, 81.5, 280, 46],
    [297.5, 81.5, 303, 23],
  ]);
  const places = shapes(chart, 'text', 'x', 'y');
  assert.deepEqual(textsOf(chart, 'tick').slice(-6), ['100 %', '100 %', '0', '1', '100', '50']);
  assert.deepEqual(
    [places.slice(0, 2), places.slice(-2)],
    [
      [
        [40, 240],
        [46, 252],
      ],
      [
        [338.3, 299],
        [213, 344],
      ],
    ],
  );
});

test('a dot chart of runs supports a categorical or logarithmic x axis', () => {
  const dot = (x: number, y: number, isBest = false) => ({ x, y, title: `${x}`, isBest });
  const xs = (given: object, ...dots: ReturnType<typeof dot>[]) =>
    shapes(dotChart({ ...frame, dots, columns: null, yText: String, ...given }), 'circle', 'cx').flat();
  // The best one is drawn last, on top of the others.
  const [low = 0, middle = 0, high = 0] = xs({ isLogarithmic: true }, dot(0.1, 1, true), dot(0.001, 2), dot(0.01, 3));
  assert.ok(Math.abs(middle - (low + high) / 2) < 0.11);
  assert.deepEqual(xs({ columns: ['a', 'b'] }, dot(1, 1), dot(0, 2)), [305, 139]);
  const titles = titlesOf(dotChart({ ...frame, dots: [dot(2, 1, true), dot(1, 1)], columns: null, yText: String }));
  assert.deepEqual(titles, ['1', '2']);
});

test('a dot chart truncates long category names, and labels a numeric axis with its minimum and maximum', () => {
  const dots = [
    { x: 0.12345, y: 0, title: '', isBest: false },
    { x: 2, y: 1, title: '', isBest: false },
  ];
  const chart = (columns: readonly string[] | null) => dotChart({ ...frame, dots, columns, yText: () => 'y' });
  const named = (columns: readonly string[] | null) => textsOf(chart(columns), 'tick').filter((text) => text !== 'y');
  assert.deepEqual(named([...'abcd', '0123456789', '0123456789a']), [...'abcd', '0123456789', '012345678…']);
  assert.deepEqual(named(null), ['0.123', '2']);
  assert.deepEqual(shapes(chart(null), 'circle', 'cy').flat(), [190, 12]);
});

function anEpoch(epoch: number, stage: number, given: object = {}): EpochMetrics {
  const validation = { loss: 2, accuracy: 0.5, count: 1 };
  return {
    epoch,
    stage,
    loss: 1,
    accuracy: 0.25,
    learningRate: 0.1,
    validation,
    retention: null,
    ...given,
  } as unknown as EpochMetrics;
}

test('epoch charts number epochs from 1 within their stage, and show stages as background bands', () => {
  const epochs = [anEpoch(0, 0), anEpoch(1, 0), anEpoch(2, 1, { retention: { accuracy: 0.75 } })];
  const run = {
    epochs,
    stages: [
      { name: 'head', firstEpoch: 0, bestEpoch: 1 },
      { name: 'all', firstEpoch: 2, bestEpoch: null },
    ],
    chosenEpoch: 1,
  };
  const { xText, ...frame } = chartsFrame(run);
  assert.equal(xText(3), 'epoch 1 of stage "all"');
  assert.deepEqual(frame, {
    xName: 'epochs of all stages',
    bands: [
      { name: 'head', from: 1, to: 2 },
      { name: 'all', from: 3, to: 3 },
    ],
    mark: { x: 2, label: 'epoch 2 of stage "head": its weights were tested and exported' },
  });
  const { charts, legend } = epochCharts(run);
  const bests = charts
    .slice(0, 1)
    .flatMap(titlesOf)
    .filter((title) => title.includes('best'));
  assert.deepEqual(bests, ['epoch 2 of stage &quot;head&quot;, validation: 2 (best of its stage)']);
  const [first, last] = ['epoch 1 of stage &quot;head&quot;', 'epoch 1 of stage &quot;all&quot;'];
  assert.deepEqual(charts.map(aboutOf), [
    `Loss: training: from 1 in ${first} to 1 in ${last}. validation: from 2 in ${first} to 2 in ${last}.`,
    `Accuracy: training: from 25 % in ${first} to 25 % in ${last}. validation: from 50 % in ${first} to 50 % in ${last}.`,
    `Learning rate at each epoch&#39;s end: learning rate: from 0.1 in ${first} to 0.1 in ${last}.`,
  ]);
  assert.match(legend.text, /tested and exported \(epoch 2 of stage &quot;head&quot;\)/);
  const kept = previousTaskChart(run, { accuracy: 0.875 } as never).text;
  assert.match(kept, /previous task: from 87\.5 % in epoch 0 to 75 % in epoch 1 of stage &quot;all&quot;\./);
});

test('the metric chart plots the main validation metric, with the training curve if available', () => {
  const between = (...given: object[]) =>
    epochCharts({ epochs: given.map((one, epoch) => anEpoch(epoch, 0, one)), stages: [], chosenEpoch: null })
      .charts.slice(1, -1)
      .map(aboutOf);
  const bare = { validation: { loss: 2 } };
  assert.deepEqual(between(bare), []);
  assert.match(between({ validation: { loss: 2, momentMap: 0.5 } }).join(), /^mAP: /);
  assert.deepEqual(between(bare, { validation: { loss: 2, perplexity: 7 } }), [
    'Perplexity: validation: from 7 in epoch 2 to 7 in epoch 2.',
  ]);
  assert.deepEqual(between({ validation: null, accuracy: undefined }, { validation: null }), [
    'Accuracy: training: from 25 % in epoch 2 to 25 % in epoch 2. validation: no data.',
  ]);
});

test('stage names are above the plot, and axis labels to its left and below it', () => {
  const series = [
    {
      name: 'loss',
      style: 1,
      points: [
        { x: 0, y: 0 },
        { x: 1, y: 1 },
      ],
      highlights: [1],
    },
  ] as const;
  const chart = lineChart({ ...frame, series, bands: [{ name: 'head', from: 0, to: 1 }], mark: null, yText: String });
  // The lines have the room from 50 to 388 across, and from 214 up to 30.
  assert.deepEqual(shapes(chart, 'rect', 'y', 'height'), [[10, 204]]);
  const places = shapes(chart, 'text', 'x', 'y').map(String);
  assert.deepEqual(
    [...places.slice(0, 2), ...places.slice(-3)],
    ['219,23', '44,218', '134.5,230', '303.5,230', '219,246'],
  );
  assert.deepEqual(chart.text.match(/(?<=<circle class=")[^"]*/g), ['dot line-1', 'best line-1']);
});

test('a dot chart pads its x range by 5% at each end, and highlights the best dot', () => {
  const chart = (...xs: number[]) => {
    const dots = xs.map((x) => ({ x, y: x, title: '', isBest: x === 30 }));
    return dotChart({ ...frame, dots, columns: null, yText: String });
  };
  // From 56 to 388 are 22 twentieths.
  const two = chart(10, 30);
  assert.deepEqual(shapes(two, 'circle', 'cx', 'r'), [
    [71.1, 4],
    [372.9, 5],
  ]);
  assert.deepEqual(two.text.match(/(?<=<circle class=")[^"]*/g), ['soft-1', 'best line-2']);
  assert.deepEqual(shapes(two, 'text', 'x', 'y')[0], [50, 194]);
  assert.match(two.text, /x="71\.1" y="206" text-anchor="start">10<.*x="372\.9" y="206" text-anchor="end">30</);
  assert.deepEqual(shapes(chart(10), 'circle', 'cx'), [[222]]);
});

test('a confusion matrix cell shows its share of the row, and long column labels are rotated', () => {
  const table = (...names: string[]) =>
    heatTable({
      caption: '',
      rowTitle: '',
      columnTitle: '',
      names,
      counts: [
        [3, 1],
        [0, 2],
      ],
    }).text;
  golden(
    'confusion matrix cells',
    [...table('cat', 'dog').matchAll(/<td class="(\S+)" title="(.*?)"/g)].map(([, kind, title]) => `${kind}: ${title}`),
  );
  assert.deepEqual(
    [table('cat', 'lion'), table('cat', 'tiger')].map((text) => text.includes('"heat long"')),
    [false, true],
  );
});

test("a running job's charts omit the stages that have not started", () => {
  const run = {
    epochs: [anEpoch(0, 0)],
    stages: ['head', 'all'].map((name, firstEpoch) => ({ name, firstEpoch, bestEpoch: null })),
    chosenEpoch: null,
  };
  const { bands, mark } = chartsFrame(run);
  assert.deepEqual([bands, mark], [[{ name: 'head', from: 1, to: 1 }], null]);
  assert.doesNotMatch(epochCharts(run).legend.text, /exported/);
});
