import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { LabelWriter, SuggestedSample } from '../label-writer.ts';
import { boxTasks, entityTasks, textClassTasks } from './write-tasks.ts';

function written(writer: LabelWriter, sample: SuggestedSample) {
  const [tasks, config] = writer.write([sample], { model: 'pets', classes: ['cat & dog'] });
  assert.deepEqual([tasks?.path, config?.path], ['tasks.json', 'label_config.xml']);
  return { tasks: JSON.parse(String(tasks?.content)), config: String(config?.content).replace(/\n\s*/g, '') };
}

test('a Label Studio box is written in percent of the image size, and links to a copy of the image', () => {
  const boxes = [{ name: 'cat', score: 0.5, edges: [20, 10, 100, 40] as const }];
  const sample = { name: 'a b/1#.png', doubt: 0.25, label: { kind: 'boxes', width: 200, height: 50, boxes } } as const;
  const { tasks, config } = written(boxTasks, sample);
  const box = {
    id: '1',
    from_name: 'label',
    to_name: 'image',
    type: 'rectanglelabels',
    score: 0.5,
    original_width: 200,
    original_height: 50,
    image_rotation: 0,
    value: { x: 10, y: 20, width: 40, height: 60, rotation: 0, rectanglelabels: ['cat'] },
  };
  const data = { image: '/data/local-files/?d=images/a%20b/1%23.png' };
  assert.deepEqual(tasks, [{ data, predictions: [{ model_version: 'pets', score: 0.75, result: [box] }] }]);
  assert.equal(boxTasks.copyTo?.(sample), 'images/a b/1#.png');
  const control = '<RectangleLabels name="label" toName="image"><Label value="cat &amp; dog"/></RectangleLabels>';
  assert.equal(config, `<View><Image name="image" value="$image"/>${control}</View>`);
});

test('a Label Studio entity is written with its offsets, text and score', () => {
  const entities = [{ class: 'PER', text: 'Ada', score: 0.5, start: 3, end: 6 }];
  const { tasks, config } = written(entityTasks, {
    name: 'a',
    doubt: 0,
    texts: ['Hi Ada'],
    label: { kind: 'entities', entities },
  });
  const value = { start: 3, end: 6, text: 'Ada', labels: ['PER'] };
  assert.deepEqual(tasks[0].predictions[0].result, [
    { id: '1', from_name: 'label', to_name: 'text', type: 'labels', value, score: 0.5 },
  ]);
  assert.match(config, /^<View><Text name="text" value="\$text"\/><Labels name="label" toName="text"><Label /);
});

test('a text class is written as a Label Studio choice, and the config lists all classes', () => {
  const { tasks, config } = written(textClassTasks, {
    name: 'a',
    doubt: 0,
    texts: ['Hi'],
    label: { kind: 'classes', name: 'cat', score: 0.5 },
  });
  const result = [
    { id: '1', from_name: 'label', to_name: 'text', type: 'choices', value: { choices: ['cat'] }, score: 0.5 },
  ];
  assert.deepEqual(tasks, [{ data: { text: 'Hi' }, predictions: [{ model_version: 'pets', score: 1, result }] }]);
  const control = '<Choices name="label" toName="text"><Choice value="cat &amp; dog"/></Choices>';
  assert.equal(config, `<View><Text name="text" value="$text"/>${control}</View>`);
});
