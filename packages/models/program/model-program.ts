// Traces a trained model into a program for export, from pixels or token IDs to named outputs.

import { inputShapeOf } from '@thaw/graph/grid.ts';
import type { PixelNormalization } from '@thaw/tasks/modalities/images/settings.ts';
import type { ExportableModel } from '../exportable-model.ts';
import { samples, withDynamicLength } from './dynamic-axes.ts';
import { type PixelForm, pixelInputs, textInputs } from './model-inputs.ts';
import { modelOutputs } from './model-outputs.ts';
import type { Program } from './program.ts';
import { type ModelToRecord, recordModel } from './record-model.ts';
import { type Recording, startRecording } from './recording.ts';
import { opsForLayers, type RecordingOps, recordingOps } from './recording-ops.ts';

export type Model = Pick<ExportableModel, 'graph' | 'weights' | 'task' | 'preprocessing' | 'temperature'>;

/** Hooks for exporting a model with the names and nodes of its source file. */
export interface SourceForm extends Pick<ModelToRecord, 'weightName'> {
  readonly inputName: string;
  /** Returns the hook that overrides how each layer is traced. */
  around(recording: Recording, ops: RecordingOps): ModelToRecord['around'];
}

/** Traces the model. Throws NotSupported, naming the layer that cannot be exported. */
export function modelProgram(model: Model, pixels: PixelForm, source?: SourceForm): Program {
  const { weights, preprocessing } = model;
  const shape = inputShapeOf(model.graph);
  const isText = shape.length === 1;
  const dynamic = isText ? withDynamicLength(model.graph) : null;
  const graph = dynamic?.graph ?? model.graph;
  const { inputs, enter } = isText
    ? textInputs(dynamic?.tokens ?? (shape[0] as number))
    : pixelInputs(shape, preprocessing as PixelNormalization, pixels, source?.inputName);
  const recording = startRecording({ input: inputs[0], tokens: dynamic?.tokens });
  const ops = recordingOps(recording);
  const sourceHooks = { weightName: source?.weightName, around: source?.around(recording, ops) };
  const recorded = recordModel({
    ...recording,
    ...sourceHooks,
    graph,
    weights,
    input: enter(ops),
    ops: opsForLayers(ops),
  });
  recording.begin('');
  const axisNames = new Map([[samples, 'batch'], ...(dynamic ? [[dynamic.tokens, 'sequence'] as const] : [])]);
  return { dynamicAxes: axisNames, inputs, outputs: modelOutputs(ops, recorded, model) };
}
