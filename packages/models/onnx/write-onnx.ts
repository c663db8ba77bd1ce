// Writes a traced program as an ONNX file for onnxruntime and transformers.js.

import { viewBytes } from '@thaw/common/data/view-bytes.ts';
import { largeField, type Pieces } from '../large-fields.ts';
import { type Program, resultsOf, type Value } from '../program/program.ts';
import { byAxis, type Layout } from './channels-first.ts';
import type { ExternalData } from './external-data.ts';
import { graphBuilder, type StoredConstant } from './graph-builder.ts';
import { elementTypes, encoded, fieldNumbers } from './messages.ts';
import { addResult, opsetVersion } from './nodes.ts';

/** The ONNX IR version that matches the opset. */
const irVersion = 8;

/**
 * Encodes the file as a list of buffers. Image inputs and outputs are channels-first, as usual in ONNX. `metadata`
 * becomes the model's metadata properties. `external`, if given, receives the large constants.
 */
export function onnxFile(
  program: Program,
  metadata: Readonly<Record<string, string>>,
  external?: ExternalData,
): Pieces {
  const { inputs } = program;
  const outputs = Object.entries(program.outputs);
  const builder = graphBuilder([...inputs.map(({ name }) => name), ...outputs.map(([name]) => name)]);
  for (const input of inputs) builder.register(input, layoutIn(program, input), input.name);
  for (const result of resultsOf(program)) addResult(builder, result);
  const outputNodes = outputs.map(([name, value]) => ({
    opType: 'Identity',
    input: [builder.nameOf(value, layoutIn(program, value))],
    output: [name],
  }));
  const graph = encoded('Graph', {
    name: 'thaw',
    nodes: [...builder.nodes, ...outputNodes],
    inputs: inputs.map((input) => valueInfo(input.name, input, program)),
    outputs: outputs.map(([name, value]) => valueInfo(name, value, program)),
  });
  const model = encoded('Model', {
    irVersion,
    producer: 'thaw',
    sets: [{ domain: '', version: opsetVersion }],
    metadata: Object.entries(metadata).map(([key, value]) => ({ key, value })),
  });
  const constants = builder.constants.flatMap((constant) => constantField(constant, external));
  return [model, ...largeField(fieldNumbers.graphOfModel, [graph, ...constants])];
}

function layoutIn({ keepsAxes, takesChannelsLast }: Program, { rank, producer }: Value): Layout {
  const staysLast = keepsAxes || (takesChannelsLast && producer.kind === 'input');
  return rank > 3 && !staysLast ? 'first' : 'last';
}

function valueInfo(name: string, value: Value, program: Program): object {
  const dims = byAxis(value.shape, layoutIn(program, value)).map((size) => {
    const axisName = program.dynamicAxes.get(size);
    return axisName === undefined ? { size } : { name: axisName };
  });
  return { name, type: { tensor: { dataType: elementTypes[value.type], shape: { dims } } } };
}

function constantField({ name, shape, type, data }: StoredConstant, external: ExternalData | undefined): Pieces {
  const bytes = viewBytes(data);
  const reference = external?.put(bytes);
  const tensor = encoded('Tensor', { name, dims: shape, dataType: elementTypes[type], ...reference });
  const values = reference ? [] : largeField(fieldNumbers.dataOfTensor, [bytes]);
  return largeField(fieldNumbers.initializerOfGraph, [tensor, ...values]);
}
