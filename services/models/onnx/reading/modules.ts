// Recovers a node's module in the original model, such as `layer4.1.conv2`, from the exporter's names and metadata.

import { byKey, type OnnxNode } from './onnx-model.ts';

/** Returns the module name, or an empty string if the file does not record it. */
export function moduleOf(node: OnnxNode): string {
  const [output = ''] = node.output;
  // Thaw names a value after its layer, even if the node keeps another exporter's name.
  if (output.startsWith('backbone/')) return moduleFromPath(output.slice('backbone'.length));
  return moduleFromKernel(node) ?? moduleFromScopes(node) ?? moduleFromPath(node.name);
}

/** Prefers the kernel's name, because the node may be named after a normalization that was folded into it. */
function moduleFromKernel({ opType, input: [, kernel = ''] }: OnnxNode): string | undefined {
  return /^(Conv|Gemm|MatMul)$/.test(opType) ? /^([\w.]+)\.weight$/.exec(kernel)?.[1] : undefined;
}

/** PyTorch's exporter records "['', 'layer4', 'layer4.1', 'layer4.1.conv2', 'conv2d_19']". */
function moduleFromScopes({ metadata }: OnnxNode): string | undefined {
  const scopes = byKey(metadata).get('pkg.torch.onnx.name_scopes') ?? '';
  return /'([^']*)', '[^']*'\]$/.exec(scopes)?.[1];
}

/**
 * PyTorch's older exporter calls a node `/layer4/layer4.1/conv2/Conv`: a member of a list repeats the list's name. tf2onnx
 * writes such paths too.
 */
function moduleFromPath(name: string): string {
  const parts = name.replace(/^\//, '').split('/').slice(0, -1);
  return parts.filter((part, i) => !parts[i + 1]?.startsWith(`${part}.`)).join('.');
}
