// The parts of the model card that depend on the exported formats. A later export edits them in place, so that a card of
// an earlier release, or one with its owner's additions, keeps all its other text.

import type { TaskName } from '@thaw/common/task-names.ts';
import type { Format } from '@thaw/graph/export-formats.ts';
import type { ImageSettings } from '@thaw/tasks/modalities/images/settings.ts';
import { labelRulesOf, modalityOf, objectiveOf } from '@thaw/tasks/tasks.ts';
import { type CardFormats, codeHeading, exportHint } from './code-section.ts';
import { imageCode } from './image-code.ts';

/** A trained model and its exports. */
export interface ExportFacts extends CardFormats {
  readonly task: TaskName;
  readonly preprocessing: object;
  /** Whether the export has the config.json without which transformers.js cannot load a model. */
  readonly hasConfig: boolean;
}

export const useHeading = '## Use';

/** Adds the written formats to a model card. Text without Thaw's section on using the model is returned unchanged. */
export function withExports(card: string, facts: ExportFacts): string {
  const lines = facts.written.reduce((text, format) => text.replace(exportHint(format), ''), card).split('\n');
  const start = lines.indexOf(useHeading);
  const command = lines.findIndex((line, i) => i > start && line.startsWith('- `thaw '));
  if (start < 0 || command < 0) return card;
  if (!lines.includes(codeHeading)) {
    const next = lines.findIndex((line, i) => i > command && line.startsWith('## '));
    lines.splice(next < 0 ? lines.length : next, 0, ...codeLines(facts));
  }
  const listed = lines.slice(start, command).join('\n');
  const isListed = (line: string): boolean => listed.includes(line.slice(line.indexOf('`')));
  lines.splice(command, 0, ...formatLines(facts).filter((line) => !isListed(line)));
  return lines.join('\n').replace(/It is applied by `thaw predict`[\w ]*/, calibratedByText(facts.written));
}

/** One list item per written format, with the way to load it. */
export function formatLines({ task, preprocessing, written, hasConfig }: ExportFacts): string[] {
  const onnx = objectiveOf(task).predictions.isGenerative ? 'model/onnx/model.onnx' : 'model/model.onnx';
  const isForClips = modalityOf(task).inputShape(preprocessing).length === 4;
  const items: Readonly<Record<Format, string | null>> = {
    // TensorFlow.js has no layers for video clips.
    tfjs: isForClips ? null : 'TensorFlow.js: `tf.loadLayersModel` of `model/model.json`.',
    safetensors: 'safetensors: `model/model.safetensors`.',
    keras: 'Keras 3: `keras.saving.load_model("model/model.keras")`.',
    h5: 'Keras 2 and 3: `keras.models.load_model("model/model.h5")`.',
    onnx: `onnxruntime${hasConfig ? ' and transformers.js' : ''}: \`${onnx}\`.`,
    savedModel: 'TensorFlow and TF Serving: `tf.saved_model.load("model/saved_model")`.',
    timm: 'PyTorch: `timm.create_model("local-dir:model/timm", pretrained=True)`.',
    transformers: 'transformers: `AutoModelForImageClassification.from_pretrained("model/transformers")`.',
    gguf: 'llama.cpp: `llama-server -m model/model.gguf`. Ollama: `ollama create NAME -f model/Modelfile`.',
  };
  return Object.entries(items).flatMap(([format, item]) =>
    item !== null && written.some((one) => one === format) ? [`- ${item}`] : [],
  );
}

/** Returns inference examples for other frameworks. Only image classifiers have them. */
export function codeLines(facts: ExportFacts): string[] {
  const { task, preprocessing } = facts;
  const isImageModel = modalityOf(task).inputShape(preprocessing).length === 3;
  if (!isImageModel || labelRulesOf(task).stored !== 'class') return [];
  return imageCode(preprocessing as ImageSettings, facts);
}

/** The start of the sentence that lists the programs which apply the calibration temperature. */
export function calibratedByText(written: readonly Format[]): string {
  const formats = written.filter((format) => format === 'onnx' || format === 'savedModel');
  return `It is applied by \`thaw predict\`${formats.length > 0 ? ` and by ${formats.join(' and ')} exports` : ''}`;
}
