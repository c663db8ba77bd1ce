// Python with onnxruntime and the packages for building and exporting ONNX graphs.

import { type Python, pythonWith } from './python.ts';

/** A string is the reason to skip. */
export function onnxPython(): Promise<Python | string> {
  const graphs = ['onnx==1.24.0', 'onnxscript==0.7.2', 'onnx-ir==1.2.0', 'ml_dtypes==0.7.0'];
  return pythonWith(['onnxruntime==1.32.0', 'numpy==2.4.6', 'typing_extensions==4.15.0'], graphs);
}
