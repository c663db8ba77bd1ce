import assert from 'node:assert/strict';
import { test } from 'node:test';
import { indexFiles } from '../../testing/index-files.ts';
import { csv, guessFiles, labelsByFile, mediaFiles, range } from '../../testing/media-files.ts';

const actions = ['air drumming', 'baking cookies'];
const padded = (seconds: number): string => String(seconds).padStart(6, '0');

/** `folderOf` returns the folder of a clip. */
function kinetics(folderOf: (split: string, label: string) => string) {
  const splits = Object.entries({ train: 12, val: 6, test: 4 }).map(([split, count]) => {
    const rows = range(count).map(
      (i) => [actions[i % 2] as string, `-${split}_${i}`, 3 * i, 3 * i + 10, split] as const,
    );
    const clips = rows.map(
      ([label, id, start, end]) => `${folderOf(split, label)}/${id}_${padded(start)}_${padded(end)}.mp4`,
    );
    return {
      ...mediaFiles(clips),
      [`annotations/${split}.csv`]: csv('label,youtube_id,time_start,time_end,split', rows),
    };
  });
  return Object.assign({}, ...splits) as Record<string, string>;
}

test('Kinetics table rows are matched to trimmed clips by YouTube id and time range', async (context) => {
  const replaced = mediaFiles(['replacement/-train_0_000000_000010.mp4']);
  const files = { ...kinetics((split) => split), ...replaced };
  const { manifest, counts } = await indexFiles(context, 'videoClassification', files);
  assert.deepEqual([manifest.classes, counts], [actions, [12, 6, 4]]);
  assert.equal(labelsByFile(manifest)['train/-train_0_000000_000010.mp4'], 'air drumming');
  assert.equal(manifest.sets.train.timeRanges, undefined);
  const { task, columns } = await guessFiles(context, files);
  assert.deepEqual([task, columns], ['videoClassification', { path: 'youtube_id', label: 'label' }]);
});

test('Kinetics labels are read from the CSV files unless every split has class folders', async (context) => {
  const inClass = (split: string, label: string) => `${split}/${label.replace(' ', '_')}`;
  const sorted = await indexFiles(context, 'videoClassification', kinetics(inClass));
  assert.deepEqual(
    [sorted.manifest.classes, sorted.counts],
    [
      ['air_drumming', 'baking_cookies'],
      [12, 6, 4],
    ],
  );
  const flatTest = kinetics((split, label) => (split === 'test' ? split : inClass(split, label)));
  const { manifest, counts } = await indexFiles(context, 'videoClassification', flatTest);
  assert.deepEqual([manifest.classes, counts], [actions, [12, 6, 4]]);
});

test('the Something-Something dataset uses the template field as the class label', async (context) => {
  const templates = ['Holding [something]', 'Lifting [something], then letting it drop'];
  const names = templates.map((one) => one.replace(/[[\]]/g, ''));
  const records = (from: number, count: number) =>
    range(count).map((i) => ({
      id: `${from + i}`,
      label: `using thing ${i}`,
      template: templates[i % 2],
      placeholders: [`thing ${i}`],
    }));
  const files = {
    ...mediaFiles(range(24).map((i) => `20bn/${i}.webm`)),
    'labels/train.json': JSON.stringify(records(0, 12)),
    'labels/validation.json': JSON.stringify(records(12, 6)),
    'labels/test.json': JSON.stringify(records(18, 6).map(({ id }) => ({ id }))),
    'labels/test-answers.csv': range(6)
      .map((i) => `${18 + i};${names[i % 2]}\n`)
      .join(''),
    'labels/labels.json': JSON.stringify(Object.fromEntries(names.map((name, i) => [name, `${i}`]))),
  };
  const { task, columns } = await guessFiles(context, files);
  assert.deepEqual([task, columns], ['videoClassification', { path: 'id', label: 'template' }]);
  for (const data of [{}, { columns }]) {
    const { manifest, counts, warnings } = await indexFiles(context, task, files, data);
    assert.deepEqual([manifest.classes, counts, warnings], [names, [12, 6, 6], []]);
  }
});

const ucfClips = range(60).map((i) => {
  const name = i % 2 ? 'Bowling' : 'Archery';
  return `${name}/v_${name}_g${String(i >> 1).padStart(2, '0')}_c01.avi`;
});

function ucfLists(split: number, tested: number) {
  const train = ucfClips.slice(tested).map((clip) => `${clip} ${clip.startsWith('A') ? 1 : 2}`);
  return {
    [`ucfTrainTestlist/trainlist0${split}.txt`]: train.join('\r\n'),
    [`ucfTrainTestlist/testlist0${split}.txt`]: ucfClips.slice(0, tested).join('\r\n'),
  };
}

for (const [where, folder] of [
  ['in a subfolder', 'UCF-101/'],
  ['next to the lists', ''],
]) {
  test(`UCF101 uses official split 1 by default (class folders ${where})`, async (context) => {
    const files = { ...mediaFiles(ucfClips.map((clip) => folder + clip)), ...ucfLists(1, 10), ...ucfLists(2, 14) };
    const named = { ...files, 'ucfTrainTestlist/classInd.txt': '1 Archery\r\n2 Bowling\r\n' };
    assert.equal((await guessFiles(context, named)).task, 'videoClassification');
    const first = await indexFiles(context, 'videoClassification', named);
    assert.deepEqual([first.manifest.classes, first.counts[2], first.warnings], [['Archery', 'Bowling'], 10, []]);
    const second = await indexFiles(context, 'videoClassification', files, { ignore: ['**list01.*'] });
    assert.deepEqual([second.manifest.classes, second.counts[2]], [['Archery', 'Bowling'], 14]);
  });
}

test('HMDB51 videos are assigned to splits by the official split files', async (context) => {
  const classes = ['brush_hair', 'clap'];
  const list = (name: string, tested: number) =>
    range(24)
      .map((i) => `${name}_#${i}.avi ${i < tested ? 2 : Number(i < 22)} \n`)
      .join('');
  const lists = classes.flatMap((name) =>
    [1, 2].map((split) => [`splits/${name}_test_split${split}.txt`, list(name, 2 + split)]),
  );
  const files = {
    ...mediaFiles(classes.flatMap((name) => range(24).map((i) => `hmdb51_org/${name}/${name}_#${i}.avi`))),
    ...Object.fromEntries(lists),
  };
  assert.match((await guessFiles(context, files)).found, /^44 clips/);
  const { manifest, counts, warnings } = await indexFiles(context, 'videoClassification', files);
  assert.deepEqual([manifest.classes, counts[2], warnings], [classes, 6, []]);
});

function epicKitchens() {
  const videos = range(8).map((i) => `P0${i >> 1}_0${i % 2}`);
  const rowsOf = (ids: readonly string[]) =>
    ids.flatMap((id) =>
      range(4).map((i) => [`${id}_${i}`, id.slice(0, 3), id, `00:00:0${i}.50`, `00:00:0${i + 2}.00`, i % 2, i >> 1]),
    );
  const header = 'narration_id,participant_id,video_id,start_timestamp,stop_timestamp,verb_class,noun_class';
  return {
    ...mediaFiles(videos.map((id) => `${id.slice(0, 3)}/videos/${id}.MP4`)),
    'EPIC_100_train.csv': csv(header, rowsOf(videos.slice(0, 4))),
    'EPIC_100_validation.csv': csv(header, rowsOf(videos.slice(4))),
    'EPIC_100_train_missing_timestamp_narrations.csv': csv('narration_id,video_id', [['P00_00_1', 'P00_00']]),
    'EPIC_100_video_info.csv': csv(
      'video_id,duration',
      videos.map((id) => [id, 60]),
    ),
    'EPIC_100_verb_classes.csv': csv('id,key,category', [
      [0, 'take', 'retrieve'],
      [1, 'put', 'leave'],
    ]),
    'EPIC_100_noun_classes.csv': csv('id,key,category', [
      [0, 'tap', 'appliances'],
      [1, 'spoon', 'cutlery'],
    ]),
  };
}

test('EPIC-KITCHENS requires the job to choose between the verb and noun label columns', async (context) => {
  const files = epicKitchens();
  await assert.rejects(guessFiles(context, files), {
    code: 'DataInvalid',
    message: /"verb_class", "noun_class".*label: NAME/s,
  });
  await assert.rejects(indexFiles(context, 'videoClassification', files), {
    code: 'DataInvalid',
    message: /data\.columns/,
  });
  for (const [label, classes] of [
    ['verb_class', ['put', 'take']],
    ['noun_class', ['spoon', 'tap']],
  ] as const) {
    const { manifest, counts } = await indexFiles(context, 'videoClassification', files, { columns: { label } });
    assert.deepEqual([manifest.classes, counts], [classes, [16, 8, 8]]);
    assert.deepEqual((await guessFiles(context, files, undefined, { label })).columns, { path: 'video_id', label });
  }
});

test('Charades is read as multi-label video data, with the timestamps stripped from its action labels', async (context) => {
  const rowsOf = (from: number) =>
    range(20).map((i) => [`K${from + i}X`, `c00${i % 2} ${i}.10 25.20;c002 0.00 ${i + 1}.60`]);
  const files = {
    ...mediaFiles(range(40).map((i) => `Charades_v1_480/K${i}X.mp4`)),
    'Charades/Charades_v1_train.csv': csv('id,actions', rowsOf(0)),
    'Charades/Charades_v1_test.csv': csv('id,actions', rowsOf(20)),
    'Charades/Charades_v1_classes.txt': 'c000 Holding a bag\nc001 Opening a door\nc002 Sitting, then standing\n',
    'Charades/Charades_v1_mapping.txt': 'c000 o001 v008\nc001 o002 v012\nc002 o000 v018\n',
  };
  assert.equal((await guessFiles(context, files)).task, 'videoTagging');
  const { manifest, counts } = await indexFiles(context, 'videoTagging', files);
  assert.deepEqual([manifest.classes, counts[2]], [['Holding a bag', 'Opening a door', 'Sitting, then standing'], 20]);
  await assert.rejects(indexFiles(context, 'videoClassification', files), {
    code: 'DataInvalid',
    message: /videoTagging/,
  });
});

for (const [what, name, lineOf] of [
  ['a table without a header', 'csv', (i: number) => `${i + 100};${i % 2 ? 'Swiping Up' : 'Stop Sign'}`],
  ['a list with frame counts', 'txt', (i: number) => `${i + 100} 4 ${i % 2}`],
  ['a list of their paths', 'txt', (i: number) => `frames/${i + 100} ${i % 2}`],
] as const) {
  test(`folders of frames get their labels from ${what}`, async (context) => {
    const lines = range(24).map(lineOf);
    const files = {
      ...mediaFiles(range(96).map((i) => `frames/${100 + (i >> 2)}/0000${(i % 4) + 1}.jpg`)),
      [`train.${name}`]: lines.slice(0, 16).join('\n'),
      [`validation.${name}`]: lines.slice(16).join('\n'),
    };
    const { task, columns } = await guessFiles(context, files);
    assert.equal(task, 'videoClassification');
    const { manifest, counts, warnings } = await indexFiles(context, task, files, { columns });
    assert.deepEqual([manifest.classes.length, counts, warnings], [2, [16, 4, 4], []]);
    assert.ok('frames/100/' in labelsByFile(manifest));
  });
}

test('among headerless train, validation and test CSVs, an unlabeled test CSV is skipped with a warning', async (context) => {
  const rows = (from: number, count: number) => range(count).map((i) => `${from + i};${i % 2 ? 'Wave' : 'Clap'}`);
  const guessed = await guessFiles(context, {
    ...mediaFiles(range(180).map((i) => `frames/${100 + Math.floor(i / 4)}/0000${(i % 4) + 1}.jpg`)),
    'v1-train.csv': rows(100, 30).join('\n'),
    'v1-validation.csv': rows(130, 10).join('\n'),
    'v1-test.csv': range(5)
      .map((i) => 140 + i)
      .join('\n'),
  });
  assert.deepEqual([guessed.task, guessed.found], ['videoClassification', '40 clips in 2 classes']);
  assert.match(guessed.warnings.join('\n'), /v1-test\.csv; a test set needs labels/);
});

test('task inference warns about a video that is listed in a CSV file but missing from the class folders', async (context) => {
  const kind = (i: number) => (i % 2 ? 'air drumming' : 'archery');
  const guessed = await guessFiles(context, {
    ...mediaFiles(range(40).map((i) => `train/${kind(i).replace(' ', '_')}/clip${i}.mp4`)),
    'lists/train.csv': csv(
      'label,youtube_id',
      range(41).map((i) => [kind(i), `clip${i}`]),
    ),
  });
  assert.equal(guessed.found, '40 clips in 2 classes');
  assert.match(guessed.warnings.join('\n'), /^1 of 41 .*clip40/);
});
