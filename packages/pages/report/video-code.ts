// Model card examples that run a video classifier in PyTorch and ONNX Runtime, from a file to Thaw's probabilities.
// test/parity/exports/video-card.check.ts runs them verbatim.

import type { ClipSettings } from '@thaw/tasks/modalities/clips/settings.ts';
import { type TestViews, viewCount } from '@thaw/tasks/modalities/test-views.ts';
import { type CardFormats, codeHeading, exampleLines, fenced } from './code-section.ts';
import { readingCode } from './video-reading-code.ts';

export interface VideoFacts extends CardFormats {
  /** The calibration temperature; 1 for a model without one. */
  readonly temperature: number;
  readonly testViews?: TestViews | undefined;
  /** Whether the adapters were also exported in PEFT format. */
  readonly isForPeft: boolean;
}

/** Returns the section with its heading, or nothing if none of these formats supports the model. */
export function videoCode(settings: ClipSettings, facts: VideoFacts): string[] {
  const merged = { title: 'PyTorch, with `pip install torch "transformers>=5"`', code: torch('transformers', facts) };
  const onnx = { title: 'ONNX Runtime, with `pip install onnxruntime`', code: onnxRuntime(facts) };
  const peftTitle =
    'PyTorch, from the pretrained model and the LoRA adapters, with `pip install peft "transformers>=5"`:';
  const programs = [
    ...exampleLines({ ...merged, format: 'transformers', language: 'python' }, facts),
    ...(facts.isForPeft ? [peftTitle, '', ...fenced('python', torch('adapter', facts))] : []),
    ...exampleLines({ ...onnx, format: 'onnx', language: 'python' }, facts),
  ];
  if (programs.length === 0) return [];
  return [
    codeHeading,
    '',
    'Each program starts with this code, which needs `pip install av numpy`. It reads a whole video as one clip. The file',
    'must be undamaged and state its duration, and HDR is not tone-mapped. `probabilities` has the order of `model/labels.json`.',
    '',
    ...fenced('python', readingCode(settings, facts.testViews)),
    ...programs,
  ];
}

function torch(folder: 'transformers' | 'adapter', { ending, temperature }: VideoFacts): string {
  return `import sys
import torch

sys.path.insert(0, "model/${folder}")
import video_classifier

model = video_classifier.load()
with torch.inference_mode():
    logits = model(torch.from_numpy(read("FILE")))
probabilities = logits.${ending}(${ending === 'softmax' ? '-1' : ''}).mean(0).numpy()${calibration(temperature)}`;
}

function onnxRuntime({ temperature, testViews }: VideoFacts): string {
  const run = `import onnxruntime

model = onnxruntime.InferenceSession("model/model.onnx")
[views] = model.run(["probabilities"], {"pixel_values": read("FILE")})`;
  if (temperature === 1 || viewCount(testViews) === 1) return `${run}\nprobabilities = views.mean(0)`;
  return `${run}
views = views.astype("float64") ** ${temperature}  # Thaw averages the views before it applies the temperature.
probabilities = (views / views.sum(1, keepdims=True)).mean(0)${calibration(temperature)}`;
}

function calibration(temperature: number): string {
  if (temperature === 1) return '';
  return `\nprobabilities = probabilities ** (1 / ${temperature})  # Temperature scaling\nprobabilities /= probabilities.sum()`;
}
