import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { SplitName } from '@thaw/common/data/manifest.ts';
import { packAnnotations } from '@thaw/common/labels/annotations.ts';
import type { LabelKind } from '@thaw/common/labels/label-kinds.ts';
import { clipModality } from '@thaw/tasks/modalities/clips/clips.ts';
import { anySample } from '@thaw/tasks/tasks.ts';
import { type ListedSample, SampleList } from '../sample-list.ts';
import { assertMessages } from '../testing/assert-messages.ts';
import { type AssignedSplits, assignSplits } from './assign-splits.ts';
import type { Assignment } from './related-samples.ts';

const split = { kind: 'hash', train: 0.6, validation: 0.2, test: 0.2 } as const;

/** `count` samples of two classes. */
function samples(count: number, more: (i: number) => Partial<ListedSample>): SampleList {
  const list = new SampleList('/data');
  for (let i = 0; i < count; i++) {
    const label = i % 8 < 4 ? 'run' : 'jump';
    list.push({ id: `${i}.mp4`, file: `/data/${i}.mp4`, label, ...more(i) });
  }
  return list;
}

function tornOf({ sets }: AssignedSplits, groupOf: (i: number) => string): number {
  const found = new Map<string, Set<SplitName | null>>();
  for (const [i, set] of sets.entries()) found.set(groupOf(i), (found.get(groupOf(i)) ?? new Set()).add(set));
  return [...found.values()].filter((all) => all.size > 1).length;
}

const film = (i: number): string => `film ${i >> 2}`;

test('samples are split by group automatically if the table has a column named group', () => {
  const likely = samples(64, (i) => ({ likelyGroup: film(i) }));
  likely.groupColumn = 'Group';
  const divided = assignSplits(likely, { split, of: anySample });
  const named = samples(64, (i) => ({ group: film(i) }));
  assert.deepEqual(divided.sets, assignSplits(named, { split: { ...split, group: 'x' }, of: anySample }).sets);
  assert.equal(tornOf(divided, film), 0);
  assert.match(divided.notes.join(), /keeping 16 groups .*"Group".*data\.split/);
});

test('clips whose UCF101-style names show the same source video stay in one split', () => {
  const name = (i: number): string => `/data/v_${i % 8 < 4 ? 'Run' : 'Jump'}_g${10 + (i >> 2)}_c0${i % 4}.avi`;
  const list = samples(64, (i) => ({ file: name(i) }));
  const divided = assignSplits(list, { split, of: clipModality });
  assert.equal(tornOf(divided, film), 0);
  assert.match(divided.notes.join(), /keeping 16 groups of clips .*"v_Run_g10_c00\.avi"/);
  const byItself = assignSplits(list, { split: { ...split, group: 'path' }, of: clipModality });
  assert.ok(tornOf(byItself, film) > 0);
});

test('clips cut from the same video file stay in one split, even if they are in different groups', () => {
  const list = samples(64, (i) => ({
    file: `/data/${film(i)}`,
    group: film(i),
    likelyGroup: `scene ${i >> 1}`,
    timeRange: { start: i % 4, end: (i % 4) + 1 },
  }));
  list.groupColumn = 'group';
  assert.equal(tornOf(assignSplits(list, { split, of: clipModality }), film), 0);
});

test('too few groups leave a split empty instead of being divided', () => {
  const half = (i: number): string => (i < 32 ? 'one' : 'two');
  const few = samples(64, (i) => ({ likelyGroup: half(i) }));
  few.groupColumn = 'group';
  const divided = assignSplits(few, { split, of: anySample });
  assert.equal(tornOf(divided, half), 0);
  assertMessages(divided.obstacles ?? [], [/2 groups .*"group".*data\.split\.group: path/]);
});

test('the only group with a class is in the training set', () => {
  for (let rare = 0; rare < 64; rare += 4) {
    const list = samples(64, (i) => ({ likelyGroup: film(i), ...(i === rare && { label: 'rare' }) }));
    list.groupColumn = 'film';
    const divided = assignSplits(list, { split, of: anySample });
    assert.deepEqual([divided.sets[rare], tornOf(divided, film), new Set(divided.sets).size], ['train', 0, 3]);
  }
});

test('samples that belong to no group are not related to each other', () => {
  const sets = ['train', 'validation', 'test'] as const;
  const notes = (more: (i: number) => Partial<ListedSample>) => {
    const list = samples(30, (i) => ({ ...((i === 0 || i === 3) && { likelyGroup: 'pair' }), ...more(i) }));
    list.groupColumn = 'group';
    return assignSplits(list, { split, of: anySample }).notes;
  };
  assert.match(notes(() => ({})).join(), /keeping 1 group .*"group"/);
  assert.deepEqual(
    notes((i) => ({ set: sets[i % 3] as SplitName })),
    [],
  );
});

const countsOf = (sets: Assignment): number[] =>
  ['train', 'validation', 'test'].map((set) => sets.filter((one) => one === set).length);

for (const [other, counts, warning] of [
  ['validation', [80, 20, 20], /no test set: .*half.*validation/],
  ['test', [72, 8, 40], /no validation set: .*10%.*training/],
] as const) {
  test(`a dataset with only train and ${other} splits gets the third split automatically`, () => {
    const list = samples(120, (i) => ({ set: i < 40 ? other : 'train' }));
    const { sets, notes, dividedBy } = assignSplits(list, { split, of: anySample });
    assert.deepEqual([countsOf(sets), dividedBy], [counts, 'column']);
    assertMessages(notes, [warning]);
    assert.equal(countsOf(sets.slice(0, 40))[0], 0);
    assert.equal(countsOf(sets.slice(40))[2], 0);
  });
}

test('related samples stay together when part of the validation set becomes the test set', () => {
  const list = samples(120, (i) => ({ set: i < 40 ? 'validation' : 'train', likelyGroup: film(i) }));
  list.groupColumn = 'group';
  const divided = assignSplits(list, { split, of: anySample });
  assert.deepEqual([tornOf(divided, film), new Set(divided.sets).size], [0, 3]);
  const untrained = samples(8, (i) => ({ set: i < 4 ? 'validation' : 'test' }));
  assert.deepEqual(countsOf(assignSplits(untrained, { split, of: anySample }).sets), [0, 4, 4]);
});

test('a dataset with only a training set is divided into train, validation and test by the split fractions', () => {
  const { sets } = assignSplits(
    samples(20, () => ({ set: 'train' })),
    { split, of: anySample },
  );
  assert.deepEqual(countsOf(sets), [12, 4, 4]);
});

test('with hash-based splitting, new samples do not move old ones between validation and test', () => {
  const setsOf = (count: number) => {
    const list = samples(count, (i) => ({ set: i === 0 ? 'train' : 'validation' }));
    return assignSplits(list, { split: { ...split, isStable: true }, of: anySample }).sets;
  };
  for (const count of [10, 20, 40]) assert.deepEqual(setsOf(80).slice(0, count), setsOf(count));
});

test('a validation set created for action detection includes the rare classes', () => {
  const list = samples(61, (i) => {
    const boxes = [{ label: i < 6 ? 1 + (i % 3) : 0, edges: [0, 0, 1, 1], isIgnored: false }] as const;
    return {
      label: '',
      set: i < 60 ? 'train' : 'test',
      regions: packAnnotations({ kind: 'boxes', width: 1, height: 1, boxes }),
    };
  });
  list.annotationClasses = ['usual', 'dive', 'fall', 'flip'];
  const { sets } = assignSplits(list, { split, of: anySample, labels: 'moments' });
  for (const first of [0, 1, 2]) assert.deepEqual([sets[first], sets[first + 3]].sort(), ['train', 'validation']);
});

const inFold = (number: number, of: number) => ({ ...split, fold: { number, of } });

test('cross-validation keeps related samples in one fold, and refuses more folds than groups', () => {
  const list = samples(32, (i) => ({ likelyGroup: film(i) }));
  list.groupColumn = 'film';
  const whole = assignSplits(list, { split: inFold(2, 4), of: anySample });
  assert.deepEqual([tornOf(whole, film), countsOf(whole.sets)[2], whole.groupColumn], [0, 8, 'film']);
  assert.throws(() => assignSplits(list, { split: inFold(2, 16), of: anySample }), /8 groups for 16 folds/);
});

test('images with a rare object class are spread over the cross-validation folds', () => {
  const withRare = (count: number): SampleList => {
    const list = samples(24, (i) => {
      const boxes = [{ label: i < count ? 1 : 0, edges: [0, 0, 1, 1], isIgnored: false }] as const;
      return { label: '', regions: packAnnotations({ kind: 'boxes', width: 1, height: 1, boxes }) };
    });
    list.annotationClasses = ['usual', 'rare'];
    return list;
  };
  const setsOf = (count: number, labels: LabelKind, number = 1) =>
    assignSplits(withRare(count), { split: inFold(number, 4), of: anySample, labels }).sets;
  for (const number of [1, 2, 3, 4]) assert.equal(countsOf(setsOf(4, 'boxes', number).slice(0, 4))[2], 1);
  for (const labels of ['boxes', 'points', 'outlines', 'masks', 'entities', 'moments'] as const)
    assert.throws(() => setsOf(1, labels), /"rare" .*one fold/, labels);
  assert.equal(countsOf(setsOf(1, 'tags'))[2], 6);
  // Without folds the objects decide nothing.
  const plain = (count: number) => assignSplits(withRare(count), { split, of: anySample, labels: 'boxes' }).sets;
  for (const count of [1, 2, 3, 4]) assert.deepEqual(plain(count), plain(0));
});

test('a regression dataset that lacks a validation or test set gets one automatically', () => {
  const counted = (other: SplitName) => {
    const list = samples(120, (i) => ({ label: String(i), set: i < 80 ? 'train' : other }));
    return countsOf(assignSplits(list, { split, of: anySample, labels: 'numbers' }).sets);
  };
  assert.deepEqual(counted('validation'), [80, 20, 20]);
  assert.deepEqual(counted('test'), [72, 8, 40]);
});

test('a video dataset without a test set uses half of its validation videos for testing', () => {
  const list = samples(6, (i) => {
    const boxes = [{ label: i % 2, edges: [0, 0, 1, 1], isIgnored: false }] as const;
    const regions = packAnnotations({ kind: 'boxes', width: 1, height: 1, boxes });
    return { label: `${i}`, set: i < 4 ? 'train' : 'validation', regions };
  });
  list.annotationClasses = ['dive', 'fall'];
  for (const labels of ['moments', 'tags'] as const)
    assert.deepEqual(countsOf(assignSplits(list, { split, of: anySample, labels }).sets), [4, 1, 1]);
});

test('a validation or test set that is created automatically is stratified by class', () => {
  const list = samples(41, (i) => ({ label: `class ${i % 10}`, set: i < 40 ? 'validation' : 'train' }));
  const { sets } = assignSplits(list, { split, of: anySample });
  const tested = [...sets.keys()].filter((i) => sets[i] === 'test').map((i) => i % 10);
  assert.equal(tested.sort().join(''), '00112233445566778899');
});

for (const [pattern, isGrouped] of [
  ['LABEL/signer_#/@.mp4', true],
  ['P#/LABEL/@.mp4', true],
  ['LABEL/F0#-@/', true],
  ['LABEL/User#_take@.mp4', true],
  ['user7/LABEL/session@/patient#.mp4', true],
  ['LABEL/anna-#/@.mp4', true],
  ['LABEL/LABEL-#/@.mp4', false],
  ['LABEL/tractor#_@.mp4', false],
] as const) {
  test(`paths such as ${pattern} ${isGrouped ? 'keep each person in one split' : 'name no person'}`, () => {
    const person = (i: number): string => `${i % 4}`;
    const id = (i: number) =>
      pattern
        .replace('#', person(i))
        .replace('@', `${i}`)
        .replaceAll('LABEL', i % 8 < 4 ? 'run' : 'jump');
    const divided = assignSplits(
      samples(64, (i) => ({ id: id(i), file: `/data/${id(i)}` })),
      { split, of: anySample },
    );
    assert.deepEqual([tornOf(divided, person) === 0, new Set(divided.sets).size], [isGrouped, 3]);
  });
}

test('people are no groups if they are the classes', () => {
  const list = samples(60, (i) => ({ label: `name ${i % 4}`, file: `/data/subject${i % 4}_${i}.png` }));
  assert.deepEqual(countsOf(assignSplits(list, { split, of: anySample }).sets), [36, 12, 12]);
});

const bounded = { split: { ...split, train: 0.8, validation: 0.1, test: 0.1 }, of: anySample, heldOutMax: 45 };

/** The size and the number of classes of the validation set, and of the test set. */
function heldOut(listed: SampleList, { sets }: AssignedSplits): number[][] {
  return ['validation', 'test'].map((set) => {
    const labels = Array.from(listed, ({ label }) => label).filter((_, i) => sets[i] === set);
    return [labels.length, new Set(labels).size];
  });
}

test('a limit bounds the validation and test sets, even if every class is rounded up', () => {
  const listed = samples(1000, (i) => ({ label: `class ${i % 10}` }));
  const divided = assignSplits(listed, { ...bounded, heldOutMax: 47 });
  const [validation = [], tested] = heldOut(listed, divided);
  assert.deepEqual(
    [validation, tested],
    [
      [40, 10],
      [47, 10],
    ],
  );
  assert.match(divided.notes.join(), /90\.6 %.*4\.7 %.*4\.7 %/);
});

test('a limit keeps groups intact', () => {
  const listed = samples(1000, (i) => ({ likelyGroup: film(i) }));
  listed.groupColumn = 'Group';
  const divided = assignSplits(listed, bounded);
  assert.equal(tornOf(divided, film), 0);
  for (const [size = 0, classes] of heldOut(listed, divided)) assert.ok(size > 36 && size <= 45 && classes === 2);
});

test('a limit changes no split that is within it', () => {
  const listed = samples(400, () => ({}));
  assert.deepEqual(assignSplits(listed, bounded), assignSplits(listed, { ...bounded, heldOutMax: undefined }));
});

test('a limit bounds a missing validation set, but no set that the dataset defines', () => {
  const sizesWith = (set: SplitName) => {
    const listed = samples(1000, (i) => ({ set: i < 200 ? set : 'train' }));
    return heldOut(listed, assignSplits(listed, { ...bounded, heldOutMax: 40 })).map(([size]) => size);
  };
  assert.deepEqual(
    [sizesWith('test'), sizesWith('validation')],
    [
      [40, 200],
      [100, 100],
    ],
  );
});
