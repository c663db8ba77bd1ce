// Writes a traced program as a SavedModel for TensorFlow and TensorFlow Serving. The weights are graph constants, so
// the folder needs only one file.

import { largeField, type Pieces } from '../large-fields.ts';
import { type Program, resultsOf, type Value } from '../program/program.ts';
import { graphBuilder } from './graph-builder.ts';
import { dataTypes, encoded, fieldNumbers, shapeMessage } from './messages.ts';
import { addResult } from './nodes.ts';

/** The GraphDef version that the nodes conform to (TensorFlow 2.11 and later). */
const producer = 1286;

export function savedModelFile(program: Program): Pieces {
  const outputs = Object.entries(program.outputs);
  const builder = graphBuilder([...program.inputs.map(({ name }) => name), ...outputs.map(([name]) => name)]);
  const shapeOf = ({ shape }: Value): object =>
    shapeMessage(shape.map((size) => (program.dynamicAxes.has(size) ? -1 : size)));
  for (const input of program.inputs) {
    const attr = { dtype: { type: dataTypes[input.type] }, shape: { shape: shapeOf(input) } };
    builder.addWhole({ name: input.name, op: 'Placeholder', attr });
    builder.register(input, input.name);
  }
  for (const result of resultsOf(program)) addResult(builder, result);
  for (const [name, value] of outputs) {
    const attr = { T: { type: dataTypes[value.type] } };
    builder.addWhole({ name, op: 'Identity', input: [builder.nameOf(value)], attr });
  }
  const tensor = (name: string, value: Value) =>
    [name, { name: `${name}:0`, dtype: dataTypes[value.type], shape: shapeOf(value) }] as const;
  const signature = {
    inputs: Object.fromEntries(program.inputs.map((input) => tensor(input.name, input))),
    outputs: Object.fromEntries(outputs.map(([name, value]) => tensor(name, value))),
    methodName: 'tensorflow/serving/predict',
  };
  const graph = [...builder.nodes.flat(), encoded('Versions', { versions: { producer } })];
  const metaGraph = encoded('MetaGraph', { metaInfo: { tags: ['serve'] }, signatures: { serving_default: signature } });
  const content = [metaGraph, ...largeField(fieldNumbers.graphOfMetaGraph, graph)];
  return [encoded('SavedModel', { savedModelSchemaVersion: 1 }), ...largeField(fieldNumbers.metaGraphOfModel, content)];
}
