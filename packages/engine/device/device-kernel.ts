// Small computations on device tensors. Each is compiled once for every combination of input shapes.

import { buildGraph, type Node } from '../tensorflow/graph.ts';
import { type Constant, specOf } from '../tensorflow/tensor-memory.ts';
import { type Compilation, type Device, type DeviceFunction, type DeviceTensor, disposeAll } from './device.ts';
import { type GraphOps, graphOps } from './graph-ops.ts';

export interface DeviceKernel {
  /** The caller disposes the outputs. */
  run(...inputs: readonly (DeviceTensor | Constant)[]): [DeviceTensor, ...DeviceTensor[]];
  dispose(): void;
}

type Build = (ops: GraphOps, ...inputs: Node[]) => readonly Node[];

/** A kernel that runs exactly as written, so that each operation rounds as IEEE 754 prescribes. */
export function deviceKernel(device: Device, label: string, build: Build): DeviceKernel {
  return kernelOf(device, { label, compilation: 'exact' }, build);
}

/** A kernel whose operations XLA fuses, so that it reads and writes each tensor once. Its outputs are never views. */
export function fusedKernel(device: Device, label: string, build: Build): DeviceKernel {
  return kernelOf(device, { label, compilation: 'fused' }, build);
}

function kernelOf(device: Device, how: { label: string; compilation: Compilation }, build: Build): DeviceKernel {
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
        found = device.define(graph, { ...how, inputs, outputs });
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
