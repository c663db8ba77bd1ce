// Writes a program as a file of ONNX, which onnxruntime and transformers.js run.

import { viewBytes } from '@thaw/common/data/view-bytes.ts';
import { largeField, type Pieces } from '../large-fields.ts';
import { type Program, resultsOf, type Value } from '../program/program.ts';
import { byAxis, type Layout } from './channels-first.ts';
import type { ExternalData } from './external-data.ts';
import { graphBuilder, type StoredConstant } from './graph-builder.ts';
import { elementTypes, encoded, fieldNumbers } from './messages.ts';
import { addResult, operatorsVersion } from './nodes.ts';

/** The version of the file's own form that came with these operators. */
const formVersion = 8;

/**
 * The file in pieces. Pictures have their channels first, also in the answers, as everywhere in ONNX. `metadata`: texts
 * that runtimes show to whoever asks. `external`: takes the large constants, where they lie beside the file.
 */
export function onnxFile(
  program: Program,
  metadata: Readonly<Record<string, string>>,
  external?: ExternalData,
): Pieces {
  const { inputs } = program;
  const outputs = Object.entries(program.outputs);
  const builder = graphBuilder([...inputs.map(({ name }) => name), ...outputs.map(([name]) => name)]);
  for (const input of inputs) builder.hold(input, layoutIn(program, input), input.name);
  for (const result of resultsOf(program)) addResult(builder, result);
  const ends = outputs.map(([name, value]) => ({
    opType: 'Identity',
    input: [builder.nameOf(value, layoutIn(program, value))],
    output: [name],
  }));
  const graph = encoded('Graph', {
    name: 'thaw',
    node: [...builder.nodes, ...ends],
    input: inputs.map((input) => described(input.name, input, program)),
    output: outputs.map(([name, value]) => described(name, value, program)),
  });
  const model = encoded('Model', {
    irVersion: formVersion,
    producerName: 'thaw',
    opsetImport: [{ domain: '', version: operatorsVersion }],
    metadataProps: Object.entries(metadata).map(([key, value]) => ({ key, value })),
  });
  const constants = builder.constants.flatMap((constant) => constantField(constant, external));
  return [model, ...largeField(fieldNumbers.graphOfModel, [graph, ...constants])];
}

function layoutIn({ keepsAxes, takesChannelsLast }: Program, { rank, made }: Value): Layout {
  const staysLast = keepsAxes || (takesChannelsLast && made.kind === 'input');
  return rank > 3 && !staysLast ? 'first' : 'last';
}

function described(name: string, value: Value, program: Program): object {
  const dim = byAxis(value.shape, layoutIn(program, value)).map((size) => {
    const called = program.open.get(size);
    return called === undefined ? { dimValue: size } : { dimParam: called };
  });
  return { name, type: { tensorType: { elemType: elementTypes[value.type], shape: { dim } } } };
}

function constantField({ name, shape, type, data }: StoredConstant, external: ExternalData | undefined): Pieces {
  const bytes = viewBytes(data);
  const place = external?.put(bytes);
  const tensor = encoded('Tensor', { name, dims: shape, dataType: elementTypes[type], ...place });
  const values = place ? [] : largeField(fieldNumbers.dataOfTensor, [bytes]);
  return largeField(fieldNumbers.initializerOfGraph, [tensor, ...values]);
}
