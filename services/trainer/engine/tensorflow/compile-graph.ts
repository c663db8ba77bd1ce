// Runs a computation as one TensorFlow graph, which is traced from tfjs operations on the first call.

import * as tf from '@tensorflow/tfjs-core';
import { elementsOf } from '@thaw/common/model/weights/parameters.ts';
import type { EngineOptions } from '../engine.ts';
import { allRowsAtOnce, type Build, type Compile, type TensorFunction } from '../tensor-function.ts';
import type { TensorflowBackend } from './backend.ts';
import { chunkedRows } from './chunked-rows.ts';
import { buildGraph, type GraphBuilder, type GraphSession, type Node } from './graph.ts';

interface Program<Argument> {
  /** Makes the value of each of the graph's inputs from the call's argument. */
  readonly feeds: readonly ((argument: Argument) => tf.TensorInfo)[];
  readonly session: GraphSession;
  dispose(): void;
}

/** Maximum elements of a constant in a graph that runs only a few times; larger tensors are fed. */
const briefConstantMax = 4096;

export function compileGraphs(
  backend: TensorflowBackend,
  { products, isBrief = false, gpus = 0 }: Partial<EngineOptions> = {},
): Compile {
  // The chunk sizes that give bitwise identical results are known only for float32 matmuls on x64 CPUs.
  const chunksRows = gpus === 0 && products !== 'bfloat16' && process.arch === 'x64';
  return <Argument>(build: Build<Argument>): TensorFunction<Argument> => {
    let program: Program<Argument> | null = null;
    return {
      run(argument, into = []) {
        const isFirst = program === null;
        program ??= compile(
          { backend, isBrief, chunksRows, graph: buildGraph(backend.library, products) },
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
        // The first run allocates several times the size of the graph's constants, mostly for temporary copies.
        if (isFirst) backend.library.trimHeap();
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
  /** Whether the graph runs only a few times, so that large constants are fed as inputs. */
  readonly isBrief: boolean;
  /** Whether wide matmuls are computed in chunks of rows. */
  readonly chunksRows: boolean;
}

function compile<Argument>(
  { backend, graph, isBrief, chunksRows }: Building,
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
  const retained: object[] = [];
  const inputFor = (tensor: tf.TensorInfo): Node | undefined => {
    if (!isBrief || elementsOf(tensor.shape) <= briefConstantMax) return undefined;
    backend.incRef(tensor.dataId);
    retained.push(tensor.dataId);
    return addInput(tensor, () => tensor);
  };
  const outputs: Node[] = [];
  const tensors = tf.tidy(() =>
    backend.whileBuilding({ graph, inputFor }, () => {
      const built = [...build(feed, chunksRows ? chunkedRows(backend, graph) : allRowsAtOnce)];
      // Each output gets its own node, so that even a fed input can be fetched.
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
      for (const dataId of retained) backend.disposeData(dataId);
    },
  };
}
