// A small computation on device tensors that runs exactly as written: TensorFlow neither fuses nor reorders its
// operations, so each rounds as IEEE 754 prescribes. It is compiled once for each combination of input shapes.

import { buildGraph, type Node } from '../tensorflow/graph.ts';
import { type Constant, specOf } from '../tensorflow/tensor-memory.ts';
import { type Device, type DeviceFunction, type DeviceTensor, disposeAll } from './device.ts';
import { type GraphOps, graphOps } from './graph-ops.ts';

export interface DeviceKernel {
  /** The caller disposes the outputs. */
  run(...inputs: readonly (DeviceTensor | Constant)[]): [DeviceTensor, ...DeviceTensor[]];
  dispose(): void;
}

export function deviceKernel(
  device: Device,
  label: string,
  build: (ops: GraphOps, ...inputs: Node[]) => readonly Node[],
): DeviceKernel {
  const compiled = new Map<string, DeviceFunction>();
  return {
    run(...tensors) {
      const specs = tensors.map((tensor) => ('handle' in tensor ? tensor : specOf(tensor)));
      const key = specs.map(({ dtype, shape }) => `${dtype}[${shape}]`).join();
      let found = compiled.get(key);
      if (!found) {
        const graph = buildGraph(device.library);
        const inputs = specs.map(({ dtype, shape }) => graph.placeholder(dtype, shape));
        const ops = graphOps(graph);
        const outputs = build(ops, ...inputs).map((output) => ops.op('Identity', [output]));
        found = device.define(graph, { label, inputs, outputs, isOptimized: false });
        graph.dispose();
        compiled.set(key, found);
      }
      return found.run(tensors) as [DeviceTensor, ...DeviceTensor[]];
    },
    dispose() {
      disposeAll(compiled.values());
      compiled.clear();
    },
  };
}
