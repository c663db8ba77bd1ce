// The formats in which a finished model is written.

export const formatNames = [
  'tfjs',
  'safetensors',
  'h5',
  'keras',
  'onnx',
  'savedModel',
  'timm',
  'transformers',
  'gguf',
] as const;

export type Format = (typeof formatNames)[number];
