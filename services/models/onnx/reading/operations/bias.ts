// Finds the bias of a product or a convolution in the addition after it, which is how exporters write that of a linear
// layer. The two become one layer.

import { sourceNames } from '../../source-names.ts';
import { isConstant, type Value } from '../values/value.ts';
import { type Call, inputOf } from './call.ts';

/** The sum as the output of the layer before it; null for any other sum. */
export function withBias(call: Call): Value | null {
  const at = isConstant(inputOf(call, 0)) ? 1 : 0;
  const [x, bias] = [inputOf(call, at), inputOf(call, 1 - at)];
  if (isConstant(x) || !isConstant(bias) || !call.isFresh(at) || x.layer.config.use_bias !== false) return null;
  const channels = x.layer.outputShape.at(-1) as number;
  const axis = x.axes.findIndex(([run]) => run?.stride === 1) - x.shape.length;
  const isOfChannels =
    bias.data.length === channels && bias.shape.at(axis) === channels && x.shape.at(axis) === channels;
  if (!isOfChannels || bias.shape.length > x.shape.length) return null;
  const names = sourceNames(x.layer);
  const onnx = { ...names, weights: { ...names?.weights, bias: call.node.input[1 - at] } };
  return { ...x, layer: call.net.amend(x.layer, { config: { use_bias: true, onnx }, weights: { bias } }) };
}
