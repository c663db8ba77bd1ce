// The export formats of a trained model.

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
