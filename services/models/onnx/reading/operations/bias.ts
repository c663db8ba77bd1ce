// Folds an Add into the preceding matmul or convolution as its bias. Exporters write linear layers that way.

import { sourceNames } from '../../source-names.ts';
import { isConstant, type Value } from '../values/value.ts';
import { type Call, inputOf } from './call.ts';

/** Returns the preceding layer with the bias folded in, or null if the Add is not a bias. */
export function withBias(call: Call): Value | null {
  const at = isConstant(inputOf(call, 0)) ? 1 : 0;
  const [x, bias] = [inputOf(call, at), inputOf(call, 1 - at)];
  if (isConstant(x) || !isConstant(bias) || !call.isFresh(at) || x.layer.config.use_bias !== false) return null;
  const channels = x.layer.outputShape.at(-1) as number;
  const axis = x.axes.findIndex(([run]) => run?.stride === 1) - x.shape.length;
  const isPerChannel =
    bias.data.length === channels && bias.shape.at(axis) === channels && x.shape.at(axis) === channels;
  if (!isPerChannel || bias.shape.length > x.shape.length) return null;
  const names = sourceNames(x.layer);
  const onnx = { ...names, weights: { ...names?.weights, bias: call.node.input[1 - at] } };
  return { ...x, layer: call.net.amend(x.layer, { config: { use_bias: true, onnx }, weights: { bias } }) };
}
