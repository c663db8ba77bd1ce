import assert from 'node:assert/strict';
import { it } from 'node:test';
import { taskNames } from '@thaw/common/task-names.ts';
import { inferenceCommand, isLowerBetter, metricRules, modelDescription, nounOf, tasks } from './tasks.ts';

for (const kind of ['losses', 'metrics'] as const) {
  it(`tasks that use the same name for one of their ${kind} also define it identically`, () => {
    const known = new Map<string, unknown>();
    for (const [name, meaning] of taskNames.flatMap((task) => Object.entries(tasks[task].objective[kind]))) {
      assert.deepEqual(known.get(name) ?? meaning, meaning, `"${name}" means two things`);
      known.set(name, meaning);
    }
  });
}

it('the example inference command matches the task', () => {
  const asked = (['chat', 'languageModeling', 'questionAnswering', 'regression'] as const).map((task) =>
    inferenceCommand('out', task),
  );
  assert.deepEqual(asked, [
    'generate out "Who…?"',
    'generate out "The"',
    'predict out FILE… --question "Who…?"',
    'predict out FILE…',
  ]);
  assert.equal(inferenceCommand('out'), 'predict out FILE…');
  assert.deepEqual([nounOf(), nounOf('textClassification')], ['sample', 'text']);
  assert.equal(modelDescription(undefined, ['a', 'b']), 'An image classifier for 2 classes');
  assert.equal(modelDescription('objectDetection'), 'An object detector');
});

it('every task has the expected sample type and label type', () => {
  const read = taskNames.map((task) => [task, `${tasks[task].modality.noun}: ${tasks[task].objective.labels}`]);
  assert.deepEqual(Object.fromEntries(read), {
    imageClassification: 'image: classes',
    imageTagging: 'image: tags',
    regression: 'image: numbers',
    semanticSegmentation: 'image: masks',
    objectDetection: 'image: boxes',
    instanceSegmentation: 'image: outlines',
    keypointDetection: 'image: points',
    videoClassification: 'clip: classes',
    videoTagging: 'clip: tags',
    actionDetection: 'video: moments',
    languageModeling: 'text: none',
    chat: 'text: replies',
    textClassification: 'text: classes',
    textTagging: 'text: tags',
    textRegression: 'text: numbers',
    tokenClassification: 'text: entities',
    questionAnswering: 'text: answers',
  });
});

it('lower is better for error metrics, and higher for all others', () => {
  assert.deepEqual([...metricRules.keys()].filter(isLowerBetter).sort(), ['loss', 'mae', 'perplexity']);
});
