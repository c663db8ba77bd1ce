import assert from 'node:assert/strict';
import { it } from 'node:test';
import { someData } from '@thaw/coordinator/testing/some-page-data.ts';
import type { Format } from '@thaw/graph/export-formats.ts';
import { type ExportFacts, withExports } from './card-exports.ts';
import { modelCard } from './model-card.ts';

const calibrated = { temperature: 1.5, samples: 20, errorBefore: 0.25, errorAfter: 0.125 } as never;
const { job, report } = someData({ test: { calibrated } });
const possible: readonly Format[] = ['keras', 'timm'];

function cardOf(formats: Format[], possibleFormats = possible): string {
  return modelCard({ ...job, output: { ...job.output, formats } }, report, { origin: '', possible: possibleFormats });
}

function factsOf(written: Format[]): ExportFacts {
  const { preprocessing } = job.model;
  return {
    task: job.task,
    preprocessing,
    written,
    possible,
    hasConfig: false,
    ending: 'softmax',
    isForPeft: false,
    temperature: 1.5,
  };
}

it('a later export gives the card of a job that had asked for those formats, and repeating it changes nothing', () => {
  const all: Format[] = ['safetensors', 'keras', 'onnx'];
  assert.equal(withExports(cardOf(['safetensors']), factsOf(all)), cardOf(all));
  assert.equal(withExports(cardOf(all), factsOf(all)), cardOf(all));
});

it('a later export adds the example programs to a card that has none', () => {
  const all: Format[] = ['safetensors', 'timm'];
  assert.equal(withExports(cardOf(['safetensors'], []), factsOf(all)), cardOf(all));
});

it('a later export leaves a README that is not a model card unchanged', () => {
  const text = '# Our model\n\n## Use\n\nAsk Ann.\n';
  assert.equal(withExports(text, factsOf(['onnx'])), text);
});
