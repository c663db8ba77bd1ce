// The parts of the model card that depend on the exported formats. A later export edits them in place, so that the card
// keeps all its other text, including its owner's additions.

import type { TaskName } from '@thaw/common/task-names.ts';
import type { Format } from '@thaw/graph/export-formats.ts';
import type { ClipSettings } from '@thaw/tasks/modalities/clips/settings.ts';
import type { ImageSettings } from '@thaw/tasks/modalities/images/settings.ts';
import { labelRulesOf, modalityOf, objectiveOf } from '@thaw/tasks/tasks.ts';
import { codeHeading, exportHint } from './code-section.ts';
import { imageCode } from './image-code.ts';
import { type VideoFacts, videoCode } from './video-code.ts';

/** A trained model and its exports. */
export interface ExportFacts extends VideoFacts {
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
export function formatLines(facts: ExportFacts): string[] {
  const { task, written, hasConfig } = facts;
  const onnx = objectiveOf(task).predictions.isGenerative ? 'model/onnx/model.onnx' : 'model/model.onnx';
  const isForClips = takesClips(facts);
  const items: Readonly<Record<Format, string | null>> = {
    // TensorFlow.js has no layers for video clips.
    tfjs: isForClips ? null : 'TensorFlow.js: `tf.loadLayersModel` of `model/model.json`.',
    safetensors: 'safetensors: `model/model.safetensors`.',
    keras: 'Keras 3: `keras.saving.load_model("model/model.keras")`.',
    h5: 'Keras 2 and 3: `keras.models.load_model("model/model.h5")`.',
    onnx: `onnxruntime${hasConfig ? ' and transformers.js' : ''}: \`${onnx}\`.`,
    savedModel: 'TensorFlow and TF Serving: `tf.saved_model.load("model/saved_model")`.',
    timm: 'PyTorch: `timm.create_model("local-dir:model/timm", pretrained=True)`.',
    transformers: isForClips
      ? 'PyTorch and transformers: `model/transformers/video_classifier.py`.'
      : 'transformers: `AutoModelForImageClassification.from_pretrained("model/transformers")`.',
    gguf: 'llama.cpp: `llama-server -m model/model.gguf`. Ollama: `ollama create NAME -f model/Modelfile`.',
  };
  return Object.entries(items).flatMap(([format, item]) =>
    item !== null && written.some((one) => one === format) ? [`- ${item}`] : [],
  );
}

/** The formats for which the card of such a model has example programs. */
export function shownFormats({ task, preprocessing }: Pick<ExportFacts, 'task' | 'preprocessing'>): Format[] {
  const { length: rank } = modalityOf(task).inputShape(preprocessing);
  const { stored } = labelRulesOf(task);
  if (rank === 4 && (stored === 'class' || stored === 'classSet')) return ['transformers', 'onnx'];
  return rank === 3 && stored === 'class' ? ['keras', 'timm', 'tfjs'] : [];
}

/** Returns inference examples for other frameworks. Only image and video classifiers have them. */
export function codeLines(facts: ExportFacts): string[] {
  if (shownFormats(facts).length === 0) return [];
  const { preprocessing } = facts;
  return takesClips(facts)
    ? videoCode(preprocessing as ClipSettings, facts)
    : imageCode(preprocessing as ImageSettings, facts);
}

function takesClips({ task, preprocessing }: ExportFacts): boolean {
  return modalityOf(task).inputShape(preprocessing).length === 4;
}

/** The start of the sentence that lists the programs which apply the calibration temperature. */
export function calibratedByText(written: readonly Format[]): string {
  const formats = written.filter((format) => format === 'onnx' || format === 'savedModel');
  return `It is applied by \`thaw predict\`${formats.length > 0 ? ` and by ${formats.join(' and ')} exports` : ''}`;
}
