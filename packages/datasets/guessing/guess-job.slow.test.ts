import assert from 'node:assert/strict';
import path from 'node:path';
import { type TestContext, test } from 'node:test';
import type { TaskName } from '@thaw/common/task-names.ts';
import sharp from 'sharp';
import { tarFile } from '../../../test/support/fixtures/tar-file.ts';
import { folderWith, temporaryFolder, writeFiles } from '../../../test/support/fixtures/temporary-folder.ts';
import { writeVideos } from '../formats/actions/testing/load-segments.ts';
import { guessJob } from './guess-job.ts';

type Files = Readonly<Record<string, string | Buffer>>;

async function guessed(context: TestContext, files: Files, name = '.'): Promise<string> {
  const folder = await folderWith(context, files);
  const { task, found } = await guessJob(path.join(folder, name));
  return `${task}: ${found}`;
}

const image = await sharp({ create: { width: 4, height: 4, channels: 3, background: 'white' } })
  .png()
  .toBuffer();
const yolo = {
  'images/1.jpg': image,
  'images/2.jpg': image,
  'labels/1.txt': '0 0.5 0.5 0.4 0.5\n',
  'labels/2.txt': '',
};
const classes = { 'cat/1.jpg': '', 'cat/2.jpg': '', 'dog/3.jpg': '', 'dog/4.jpg': '' };
const asked = { question: 'Who?', context: 'It is Ada', answers: { text: ['Ada'], answer_start: [6] } };

const shard = tarFile({ '1.mp4': '', '1.cls': 'run', '2.mp4': '', '2.cls': 'jump' });

const jobs: readonly (readonly [what: string, files: Files, expected: string])[] = [
  [
    'YOLO labels with a data.yaml',
    { ...yolo, 'data.yaml': 'names: [cat]' },
    'objectDetection: 2 images with YOLO annotations',
  ],
  [
    'YOLO with more .txt files than images',
    { ...yolo, 'classes.txt': 'cat' },
    'objectDetection: 2 images with YOLO annotations',
  ],
  ['class folders', classes, 'imageClassification: 4 images in 2 classes'],
  ['tar shards', { '0.tar': shard, 'nshards.txt': '1' }, 'videoClassification: 2 clips in 2 classes'],
  [
    'class folders next to a YOLO-like text file',
    { ...classes, 'boxes.txt': '1 2.0 3.0 4.0 5.0\n', 'notes.json': '{"cut' },
    'imageClassification: 4 images in 2 classes',
  ],
  [
    'numeric class folders next to a YOLO-like text file',
    { '0/1.jpg': '', '0/2.jpg': '', '1/3.jpg': '', '1/4.jpg': '', 'boxes.txt': '1 2.0 3.0 4.0 5.0\n' },
    'imageClassification: 4 images in 2 classes',
  ],
  [
    'numeric class folders with mask-like image names',
    { '0/1_l.jpg': '', '0/2_r.jpg': '', '1/3_l.jpg': '', '1/4_r.jpg': '' },
    'imageClassification: 4 images in 2 classes',
  ],
  [
    'class folders with an images subfolder',
    { 'cat/images/1.jpg': '', 'dog/images/2.jpg': '', 'boxes.txt': '1 2.0 3.0 4.0 5.0\n' },
    'imageClassification: 2 images in 2 classes',
  ],
  [
    'classes in one folder per split',
    {
      'train_data/cat/1.jpg': '',
      'train_data/dog/2.jpg': '',
      'test_data/cat/3.jpg': '',
      'test_data/dog/4.jpg': '',
      'boxes.txt': '1 2.0 3.0 4.0 5.0\n',
    },
    'imageClassification: 4 images in 2 classes',
  ],
  [
    'a class that is named like masks',
    { 'mask/1.jpg': '', 'face/1.jpg': '' },
    'imageClassification: 2 images in 2 classes',
  ],
  ['questions', { 'train.jsonl': JSON.stringify(asked) }, 'questionAnswering: 1 question with answers'],
  ['conversations', { 'train.jsonl': '{"question": "Who?", "answer": "Ada"}' }, 'chat: 1 conversation'],
  ['conversations in NDJSON', { 'train.ndjson': '{"question": "Who?", "answer": "Ada"}' }, 'chat: 1 conversation'],
  [
    'texts with entities',
    { 'train.jsonl': '{"text": "It is Ada", "entities": [[6, 9, "PER"]]}' },
    'tokenClassification: 1 text with entities',
  ],
  [
    'words with tags',
    { 'train.jsonl': '{"tokens": ["Ada"], "ner_tags": ["B-PER"]}' },
    'tokenClassification: 1 text with entities',
  ],
];

for (const [what, files, expected] of jobs) {
  test(`the task is inferred for ${what}`, async (context) => {
    assert.equal(await guessed(context, files), expected);
  });
}

test('token classification is inferred from the first lines of a file of tagged words', async (context) => {
  const files = {
    'a.conll': '-DOCSTART- O\n\nIt O\nis O\nAda B-PER\n\nYes O\n',
    'a.csv': 'Sentence #,Word,Tag\n1,It,O\n,is,O\n,Ada,B-PER\n2,Yes,O\n',
  };
  for (const name of Object.keys(files)) {
    assert.equal(await guessed(context, files, name), 'tokenClassification: 2 texts with entities');
  }
  assert.match(await guessed(context, { 'a.txt': 'Act I-II\nIt was night.\n' }, 'a.txt'), /^languageModeling/);
});

test('a JSONL file with text and label fields is inferred as text classification', async (context) => {
  const texts = ['Hi there', 'Win now', 'How are you?', 'Buy this'];
  const list = texts.map((text, i) => `${JSON.stringify({ id: i, text, label: [i % 2 ? 'spam' : 'ham'] })}\n`).join('');
  assert.equal(await guessed(context, { 'a.jsonl': list }, 'a.jsonl'), 'textClassification: 4 texts in 2 classes');
});

test('task inference finds the images of a table that omits their file extensions', async (context) => {
  const names = ['1', '2', '3', '4'];
  const files = Object.fromEntries(names.map((name) => [`in/${name}.jpg`, name]));
  const rows = names.map((name, i) => `in/${name},${i % 2 ? 'cat' : 'dog'}`);
  const found = await guessed(context, { ...files, 'list.csv': `id,breed\n${rows.join('\n')}` }, 'list.csv');
  assert.equal(found, 'imageClassification: 4 images in 2 classes');
});

const refusals: readonly (readonly [what: string, files: Files, name: string, message: RegExp])[] = [
  ['YOLO without class names', yolo, '.', /YOLO .*labels\/1\.txt, .*data\.yaml.*classes\.txt$/],
  [
    'YOLO without class names, in one folder per split',
    Object.fromEntries(
      ['obj_train_data', 'obj_valid_data'].flatMap((set) => [
        [`${set}/1.jpg`, ''],
        [`${set}/1.txt`, '0 0.5 0.5 0.4 0.5\n'],
      ]),
    ),
    '.',
    /YOLO label files, such as obj_train_data\/1\.txt/,
  ],
  ['JPEG masks', { 'images/1.jpg': '', 'masks/1.jpg': '' }, '.', /mask masks\/1\.jpg, .*JPEG.*PNG$/],
  [
    'JPEG masks in the Pascal VOC layout',
    { 'JPEGImages/1.jpg': '', 'SegmentationClass/1.jpg': '' },
    '.',
    /found the mask SegmentationClass\/1\.jpg/,
  ],
  ['images of one class that is named like masks', { 'face mask/1.jpg': '', '2.jpg': '' }, '.', /one class/],
  [
    'YOLO without class names, in a single folder',
    { 'pets/1.jpg': '', 'pets/1.txt': yolo['labels/1.txt'] },
    '.',
    /YOLO label files/,
  ],
  ['images of one class', { 'cat/1.jpg': '' }, '.', /one class \("cat"\); expected two or more$/],
  [
    'a JSONL file of an unknown task',
    { 'list.jsonl': '{"text": "It is Ada", "vector": {"x": 2}}' },
    'list.jsonl',
    /list\.jsonl: found columns text, vector; .*--task/,
  ],
  [
    'a question without a context',
    { 'list.jsonl': [{ ...asked, context: '' }].map((one) => JSON.stringify(one)).join('\n') },
    'list.jsonl',
    /list\.jsonl:1: found a question without a context; expected "question", "context"/,
  ],
];

for (const [what, files, name, message] of refusals) {
  test(`task inference fails with a specific error for ${what}`, async (context) => {
    await assert.rejects(guessed(context, files, name), { code: 'DataInvalid', message });
  });
}

test('Label Studio timelines and BORIS exports are inferred as action detection', async (context) => {
  const folder = await temporaryFolder(context);
  const names = ['a.mp4', 'b.mp4'];
  await writeVideos(folder, { 'a.mp4': 20, 'b.mp4': 20 });
  const value = { ranges: [{ start: 1, end: 24 }], timelinelabels: ['run'] };
  const tasks = names.map((video) => ({
    data: { video },
    annotations: [{ result: [{ type: 'timelinelabels', value }] }],
  }));
  const events = names.map((video) => `${video},run,STATE,1,2`);
  const rows = names.flatMap((video) => [`${video},1,2,run`, `${video},3,4,jump`]);
  await writeFiles(folder, {
    'export.json': JSON.stringify(tasks),
    'boris.csv': ['Media file name,Behavior,Behavior type,Start (s),Stop (s)', ...events].join('\n'),
    'list.csv': ['path,start,end,label', ...rows].join('\n'),
  });
  for (const name of ['export.json', 'boris.csv']) {
    const job = {
      task: 'actionDetection',
      model: 'hf:timm/resnet18.a1_in1k',
      found: '2 videos with 2 action segments',
    };
    const { task, model, found } = await guessJob(path.join(folder, name));
    assert.deepEqual({ task, model, found }, job, name);
  }
  const { task, alternatives = {} } = await guessJob(path.join(folder, 'list.csv'));
  assert.deepEqual([task, ...Object.keys(alternatives)], ['videoClassification', 'actionDetection']);
});

test("language modeling, text classification and multi-label tasks are inferred from a dataset's files", async (context) => {
  const tagged = 'path,label\n1.png,run|jump\n2.png,run\n3.png,jump\n';
  for (const [files, name, expected] of [
    [{ 'a.txt': 'Once', 'b.txt': '' }, '.', 'languageModeling: 2 texts'],
    [{ 'a.txt': 'Once', 'b.txt': '', 'cover.jpg': '' }, '.', 'languageModeling: 2 texts'],
    [{ 'A.TXT': 'Once' }, 'A.TXT', 'languageModeling: 1 text'],
    [{ 'ham/a.txt': '', 'spam/b.txt': '', 'notes.doc': '' }, '.', 'textClassification: 2 texts in 2 classes'],
    [
      { 'a.TSV': 'text\tlabel\nHi you\ta\nHi all\ta\nBuy it\tb\nBuy more\tb' },
      'a.TSV',
      'textClassification: 4 texts in 2 classes',
    ],
    [{ 'ham/a.txt': '', 'spam/b.txt': '' }, '.', 'textClassification: 2 texts in 2 classes'],
    [
      { '0.tar': tarFile({ '1.txt': '', '1.cls': 'ham', '2.txt': '', '2.cls': 'spam' }) },
      '.',
      'textClassification: 2 texts in 2 classes',
    ],
    [{ '0.tar': tarFile({ '1.txt': '' }), 'a.txt': 'Once' }, '.', 'languageModeling: 1 text'],
    [
      { 'list.csv': tagged, '1.png': '', '2.png': '', '3.png': '' },
      'list.csv',
      'imageTagging: 3 images with any of 2 labels',
    ],
  ] as const)
    assert.equal(await guessed(context, files, name), expected);
});

test('task inference on a path without samples fails with a description of the files found', async (context) => {
  for (const [files, name, message] of [
    [{}, '.', /: found nothing; expected images/],
    [{ 'a.bin': '', 'b.doc': '' }, '.', /: found 1 \.\w+, 1 \.\w+; expected images/],
    [{ 'a.jsonl': '{"cut' }, '.', /a\.jsonl:1: .*truncated/],
    [{ 'a.json': '{"cut' }, 'a.json', /a\.json:1: .*truncated/],
    [{ 'a.doc': 'text,label\nHi you,a\nHi all,a\nBuy it,b\nBuy more,b' }, 'a.doc', /a\.doc: found a file; expected/],
    [{ 'b.doc': '' }, 'b.doc', /b\.doc: found a file; .*job file/],
  ] as const)
    await assert.rejects(guessed(context, files, name), { code: 'DataInvalid', message });
});

test('a dataset with images/ and masks/ folders is inferred as semantic segmentation', async (context) => {
  const found = await guessed(context, { 'images/1.jpg': image, 'masks/1.png': image });
  assert.equal(found, 'semanticSegmentation: 1 image with masks');
});

test('task inference lowers the number of data-parallel shards for a small segmentation dataset', async (context) => {
  const folder = await temporaryFolder(context);
  const pair = (i: number) => ({ [`images/${i}.jpg`]: image, [`masks/${i}.png`]: image });
  await writeFiles(folder, Object.assign({}, ...Array.from({ length: 199 }, (_, i) => pair(i))));
  assert.equal((await guessJob(folder)).shards, 2);
  await writeFiles(folder, pair(199));
  assert.equal((await guessJob(folder)).shards, undefined);
});

test('the inferred job uses a default pretrained model that matches its task', async (context) => {
  const outlined = `<annotation><object><name>cat</name><polygon><x>1</x><y>1</y><x>3</x><y>1</y><x>3</x><y>3</y></polygon></object></annotation>`;
  for (const [files, expected] of [
    [classes, { model: 'hf:timm/efficientnet_b0.ra_in1k' }],
    [{ 'ham/a.txt': '', 'spam/b.txt': '' }, { model: 'hf:sentence-transformers/all-MiniLM-L6-v2' }],
    [{ 'a.txt': 'Once' }, { model: 'hf:distilbert/distilgpt2' }],
    [{ 'a.jsonl': JSON.stringify(asked) }, { model: 'hf:distilbert/distilbert-base-cased-distilled-squad' }],
    [{ 'a.jsonl': '{"tokens": ["Ada"], "ner_tags": ["B-PER"]}' }, { model: 'hf:distilbert/distilbert-base-cased' }],
    [
      { 'a.jsonl': '{"prompt": "Who?", "completion": "Ada"}' },
      { model: 'hf:HuggingFaceTB/SmolLM2-135M-Instruct', hasAdapters: true, shards: 4 },
    ],
    // Instance segmentation is not suggested, because it does not support Pascal VOC.
    [{ '1.jpg': image, '1.xml': outlined }, { model: 'hf:timm/resnet50.a1_in1k' }],
  ] as const) {
    const folder = await folderWith(context, files);
    const { task, model, hasAdapters, shards } = await guessJob(folder);
    assert.deepEqual({ model, ...(hasAdapters && { hasAdapters, shards }) }, expected, task);
  }
});

test('task inference lowers the number of data-parallel shards for a small chat dataset', async (context) => {
  const folder = await temporaryFolder(context);
  // A sequence has 512 characters, of which the template takes 120.
  const shardsOf = async (count: number, characters: number) => {
    const lines = Array.from({ length: count }, (_, i) => {
      return JSON.stringify({ prompt: String(i).padEnd(100, '?'), completion: 'a'.repeat(characters - 100) });
    });
    await writeFiles(folder, { 'a.jsonl': lines.join('\n') });
    return (await guessJob(folder)).shards;
  };
  assert.deepEqual([await shardsOf(600, 392), await shardsOf(600, 391), await shardsOf(599, 400)], [undefined, 4, 4]);
});

test('task inference skips an invalid table row', async (context) => {
  const folder = await folderWith(context, {
    'list.csv': 'text,label,split\nHi you,a,train\nHi all,a,soon\nBuy it,b,test\nBuy more,b,val',
    'events.csv': 'Media file name,Behavior,Behavior type,Start (s),Stop (s)\ngone.mp4,run,STATE,1,2',
  });
  assert.equal((await guessJob(path.join(folder, 'list.csv'))).found, '3 texts in 2 classes');
  await assert.rejects(guessJob(path.join(folder, 'events.csv')), /1 of 1 .*missing \(gone\.mp4/);
});

test('task inference offers keypoint detection and instance segmentation if COCO data supports them', async (context) => {
  const folder = await temporaryFolder(context);
  const object = { bbox: [0, 0, 2, 2], keypoints: [1, 1, 2], segmentation: [[0, 0, 2, 0, 1, 2]] };
  const coco = {
    images: [{ id: 1, file_name: '1.jpg', width: 4, height: 4 }],
    categories: [{ id: 1, name: 'fish', keypoints: ['eye'] }],
    annotations: [{ image_id: 1, category_id: 1, ...object }],
  };
  await writeFiles(folder, { '1.jpg': image, 'labels.json': JSON.stringify(coco) });
  assert.deepEqual(Object.keys((await guessJob(folder)).alternatives ?? {}), [
    'keypointDetection',
    'instanceSegmentation',
  ]);
});

const lines = (header: string, row: (i: number) => string) =>
  [header, ...Array.from({ length: 20 }, (_, i) => row(i))].join('\n').trim();

test('the task is inferred from a variety of CSV and text file layouts', async (context) => {
  const [tagged, labeled] = [
    lines('', (i) => `Ada B-PER\n${i} O\n`),
    lines('', (i) => `It is day ${i};${'ab'[i % 2]}`),
  ];
  for (const [files, expected] of [
    [{ 'train.txt': tagged, 'dev.txt': tagged }, 'tokenClassification: 40 texts with entities'],
    [{ 'train.txt': labeled, 'dev.txt': labeled }, 'textClassification: 40 texts in 2 classes'],
    [
      { 'a.csv': lines('question,label', (i) => `Is it day ${i}?,${i % 2}`) },
      'textClassification: 20 texts in 2 classes',
    ],
    [{ 'a.csv': lines('text,score', (i) => `It is day ${i},${i}.5`) }, 'textRegression: 20 texts with numeric targets'],
    [{ 'a.csv': lines('', (i) => `It is day ${i},It was night ${i},${i}.5`) }, 'textRegression: 20 text pairs'],
    [{ 'a.csv': lines('text,intent_id', (i) => `It is day ${i},${i % 2}`) }, 'textClassification'],
    [{ 'a.csv': lines('question,context,answer', (i) => `How many?,TABLE t${i},SELECT ${i}`) }, 'chat'],
    [{ 'bus/license_1.png': '', 'freight_train/license_2.png': '', 'a.csv': 'day,camera' }, 'imageClassification: 2'],
    [{ 'a.csv': lines('instruction,output', (i) => `Say ${i},It is ${i}`) }, 'chat: 20 conversations'],
    [{ 'a.csv': lines('id,text', (i) => `${i},It is day ${i}`) }, 'languageModeling: 20 texts'],
    [
      { 'images/1.png': image, 'a.csv': 'filename,width,height,class,xmin,ymin,xmax,ymax\n1.png,4,4,cat,0,0,3,3' },
      'objectDetection: 1 image',
    ],
  ] as const)
    assert.equal((await guessed(context, files)).slice(0, expected.length), expected);
});

test('task inference suggests text regression as an alternative for a table of star ratings', async (context) => {
  const folder = await temporaryFolder(context);
  await writeVideos(folder, { 'a.mp4': 20 });
  await writeFiles(folder, {
    'actions.csv': 'path,start,end,label\na.mp4,1,2,fight\na.mp4,3,4,fight',
    'alike.csv': lines('text,day,label', (i) => `It is day ${i},${i % 2},a`),
    'stars.csv': lines('text,stars', (i) => `It is day ${i},${i % 5}`),
    'unnamed.csv': lines('text,kind,shop', (i) => `It is day ${i},${i % 2},${i % 3}`),
  });
  const guess = (name: string, task?: TaskName) => guessJob(path.join(folder, name), task);
  assert.equal((await guess('actions.csv')).task, 'actionDetection');
  await assert.rejects(guess('alike.csv'), /only one class \("a"\)/);
  assert.deepEqual(Object.keys((await guess('stars.csv')).alternatives ?? {}), ['textRegression']);
  const { task, reading } = await guess('stars.csv', 'textRegression');
  assert.deepEqual([task, reading.labels], ['textRegression', 'the column "stars"']);
  assert.match((await guess('unnamed.csv')).doubt ?? '', /"kind"/);
});

test('task inference warns that two CSV files of bounding boxes in one folder will be merged', async (context) => {
  const folder = await temporaryFolder(context);
  const table = (edge: number) => `filename,class,xmin,ymin,xmax,ymax\n1.png,cat,0,0,${edge},3`;
  await writeFiles(folder, { '1.png': image, 'boxes.csv': table(3), 'boxes_backup.csv': table(2) });
  assert.match((await guessJob(folder)).warnings.join(), /2 files are joined/);
});
