// Writes Label Studio tasks with predictions (pre-annotations). The least confident tasks have the lowest score, which
// Label Studio can sort by. label_config.xml defines the project's controls, whose names the predictions refer to.

import { escaped } from '@thaw/common/text/escaped.ts';
import type { LabelWriter, ModelLabelInfo, SuggestedSample, WrittenFile } from '../label-writer.ts';
import { labelOf } from '../label-writer.ts';

/** The control-specific part of a Label Studio result. */
interface ControlResult {
  readonly value: Readonly<Record<string, unknown>>;
  readonly score: number;
  readonly original_width?: number;
  readonly original_height?: number;
  readonly image_rotation?: 0;
}

interface Controls {
  /** The element that shows a sample, and its name: `Text`, `text`. */
  readonly shows: readonly [tag: string, name: string];
  /** The control tag, its child tag for a class, and its result type. */
  readonly takes: readonly [tag: string, label: string, type: string];
  readonly resultsOf: (sample: SuggestedSample) => readonly ControlResult[];
  readonly dataOf: (sample: SuggestedSample) => Readonly<Record<string, string>>;
}

function textOf({ texts = [''] }: SuggestedSample): Readonly<Record<string, string>> {
  const [text, pair] = texts;
  return pair === undefined ? { text } : { text, text_pair: pair };
}

export const textClassTasks: LabelWriter = {
  ...tasksWriter('classes', {
    shows: ['Text', 'text'],
    takes: ['Choices', 'Choice', 'choices'],
    resultsOf(sample) {
      const { name, score } = labelOf(sample, 'classes');
      return [{ value: { choices: [name] }, score }];
    },
    dataOf: textOf,
  }),
  isForTexts: true,
};

export const entityTasks = tasksWriter('entities', {
  shows: ['Text', 'text'],
  takes: ['Labels', 'Label', 'labels'],
  resultsOf: (sample) =>
    labelOf(sample, 'entities').entities.map(({ class: name, score, ...span }) => {
      return { value: { ...span, labels: [name] }, score };
    }),
  dataOf: textOf,
});

export const boxTasks: LabelWriter = {
  ...tasksWriter('boxes', {
    shows: ['Image', 'image'],
    takes: ['RectangleLabels', 'Label', 'rectanglelabels'],
    resultsOf(sample) {
      const { boxes, width, height } = labelOf(sample, 'boxes');
      return boxes.map(({ name, score, edges: [left, top, right, bottom] }) => {
        const [x, y] = [(100 * left) / width, (100 * top) / height];
        const sides = { width: (100 * (right - left)) / width, height: (100 * (bottom - top)) / height };
        const value = { x, y, ...sides, rotation: 0, rectanglelabels: [name] };
        return { value, score, original_width: width, original_height: height, image_rotation: 0 };
      });
    },
    // The URL of a file under Label Studio's local files root.
    dataOf: ({ name }) => ({
      image: `/data/local-files/?d=images/${name.split('/').map(encodeURIComponent).join('/')}`,
    }),
  }),
  copyTo: ({ name }) => `images/${name}`,
};

function tasksWriter(of: LabelWriter['of'], controls: Controls): LabelWriter {
  return {
    name: 'labelstudio',
    of,
    write(samples, known): WrittenFile[] {
      const { shows, takes, resultsOf, dataOf } = controls;
      const tasks = samples.map((sample) => {
        const result = resultsOf(sample).map((controlResult, i) => {
          return { id: String(i + 1), from_name: 'label', to_name: shows[1], type: takes[2], ...controlResult };
        });
        return { data: dataOf(sample), predictions: [{ model_version: known.model, score: 1 - sample.doubt, result }] };
      });
      const arePairs = samples.some(({ texts }) => texts?.[1] !== undefined);
      return [
        { path: 'tasks.json', content: `${JSON.stringify(tasks)}\n` },
        { path: 'label_config.xml', content: configOf(controls, known, arePairs) },
      ];
    },
  };
}

function configOf(
  { shows: [shown, name], takes: [control, label] }: Controls,
  { classes }: ModelLabelInfo,
  arePairs: boolean,
) {
  const names = arePairs ? [name, `${name}_pair`] : [name];
  const samples = names.map((one) => `  <${shown} name="${one}" value="$${one}"/>\n`);
  const labels = classes.map((one) => `    <${label} value="${escaped(one)}"/>\n`);
  return `<View>\n${samples.join('')}  <${control} name="label" toName="${name}">\n${labels.join('')}  </${control}>\n</View>\n`;
}
