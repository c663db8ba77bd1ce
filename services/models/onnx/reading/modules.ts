// Finds the module of the original network that a node came from, such as `layer4.1.conv2`, in what exporters keep of
// it.

import { byKey, type OnnxNode } from './onnx-model.ts';

/** The module's name; empty where the file does not say. */
export function moduleOf(node: OnnxNode): string {
  const [output = ''] = node.output;
  // Thaw names a value after its layer, also where the node has the name of another exporter.
  if (output.startsWith('backbone/')) return ofPath(output.slice('backbone'.length));
  return ofKernel(node) ?? ofScopes(node) ?? ofPath(node.name);
}

/** A kernel that kept its name says more than the node, which may be named after a normalisation that was folded in. */
function ofKernel({ opType, input: [, kernel = ''] }: OnnxNode): string | undefined {
  return /^(Conv|Gemm|MatMul)$/.test(opType) ? /^([\w.]+)\.weight$/.exec(kernel)?.[1] : undefined;
}

/** PyTorch's exporter notes "['', 'layer4', 'layer4.1', 'layer4.1.conv2', 'conv2d_19']". */
function ofScopes({ metadata }: OnnxNode): string | undefined {
  const scopes = byKey(metadata).get('pkg.torch.onnx.name_scopes') ?? '';
  return /'([^']*)', '[^']*'\]$/.exec(scopes)?.[1];
}

/**
 * PyTorch's older exporter calls a node `/layer4/layer4.1/conv2/Conv`: a member of a list repeats the list's name. tf2onnx
 * writes such paths too.
 */
function ofPath(name: string): string {
  const parts = name.replace(/^\//, '').split('/').slice(0, -1);
  return parts.filter((part, i) => !parts[i + 1]?.startsWith(`${part}.`)).join('.');
}
