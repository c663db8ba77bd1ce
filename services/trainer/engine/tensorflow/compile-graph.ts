// Runs a computation as one TensorFlow graph. It is written down as operations of tfjs, which build the graph at the
// first call.

import * as tf from '@tensorflow/tfjs-core';
import { elementsOf } from '@thaw/common/model/weights/parameters.ts';
import type { EngineOptions } from '../engine.ts';
import { allRowsAtOnce, type Build, type Compile, type TensorFunction } from '../tensor-function.ts';
import type { TensorflowBackend } from './backend.ts';
import { buildGraph, type GraphBuilder, type GraphSession, type Node } from './graph.ts';
import { rowsInPieces } from './rows-in-pieces.ts';

interface Program<Argument> {
  /** Makes the value of each of the graph's inputs from the call's argument. */
  readonly feeds: readonly ((argument: Argument) => tf.TensorInfo)[];
  readonly session: GraphSession;
  dispose(): void;
}

/** Most numbers of a constant in a graph that runs only a few times. */
const briefConstantMax = 4096;

export function compileGraphs(
  backend: TensorflowBackend,
  { products, isBrief = false, gpus = 0 }: Partial<EngineOptions> = {},
): Compile {
  // Only of these products is it known with how many rows they keep their bits.
  const hasPieces = gpus === 0 && products !== 'bfloat16' && process.arch === 'x64';
  return <Argument>(build: Build<Argument>): TensorFunction<Argument> => {
    let program: Program<Argument> | null = null;
    return {
      run(argument, into = []) {
        const isFirst = program === null;
        program ??= compile(
          { backend, isBrief, hasPieces, graph: buildGraph(backend.library, products) },
          build,
          argument,
        );
        const { feeds, session } = program;
        const outputs: Float32Array[] = [];
        tf.tidy(() => {
          const inputs = feeds.map((make) => backend.fedOf(make(argument).dataId).pointer);
          for (const [index, { pointer, values }] of session.run(inputs).entries()) {
            const output = into[index] ?? new Float32Array(values.length);
            output.set(values);
            backend.library.TF_DeleteTensor(pointer);
            outputs.push(output);
          }
        });
        // At its first run a graph takes several times the memory of its constants, most of it only until it is prepared.
        if (isFirst) backend.library.giveBack();
        return outputs;
      },
      dispose() {
        program?.dispose();
        program = null;
      },
    };
  };
}

interface Building {
  readonly backend: TensorflowBackend;
  readonly graph: GraphBuilder;
  readonly isBrief: boolean;
  /** Whether wide products are computed for some rows after the others. */
  readonly hasPieces: boolean;
}

function compile<Argument>(
  { backend, graph, isBrief, hasPieces }: Building,
  build: Build<Argument>,
  argument: Argument,
): Program<Argument> {
  const feeds: ((argument: Argument) => tf.TensorInfo)[] = [];
  const inputs: Node[] = [];
  const addInput = ({ dtype, shape, dataId }: tf.TensorInfo, make: (argument: Argument) => tf.TensorInfo): Node => {
    const node = graph.placeholder(dtype, shape, backend.fedOf(dataId));
    feeds.push(make);
    inputs.push(node);
    return node;
  };
  const feed = (make: (argument: Argument) => tf.Tensor): tf.Tensor => {
    const first = backend.whileBuilding(null, () => make(argument));
    return tf.engine().makeTensorFromTensorInfo(backend.tensorOf(addInput(first, make)));
  };
  /** The data of tensors that are fed in place of constants, which the program keeps alive. */
  const held: object[] = [];
  const inputFor = (tensor: tf.TensorInfo): Node | undefined => {
    if (!isBrief || elementsOf(tensor.shape) <= briefConstantMax) return undefined;
    backend.incRef(tensor.dataId);
    held.push(tensor.dataId);
    return addInput(tensor, () => tensor);
  };
  const outputs: Node[] = [];
  const tensors = tf.tidy(() =>
    backend.whileBuilding({ graph, inputFor }, () => {
      const built = [...build(feed, hasPieces ? rowsInPieces(backend, graph) : allRowsAtOnce)];
      // Each output gets a node of its own, so that even what was fed can be asked for.
      for (const { dataId } of built) outputs.push(...graph.operation('Identity', [backend.nodeOf(dataId)]));
      return built;
    }),
  );
  tf.dispose(tensors);
  const session = graph.open(inputs, outputs);
  return {
    feeds,
    session,
    dispose() {
      session.dispose();
      graph.dispose();
      for (const dataId of held) backend.disposeData(dataId);
    },
  };
}
