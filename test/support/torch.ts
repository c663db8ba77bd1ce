// Pinned PyTorch and torchvision for baseline benchmarks, in the cache folder of pythonWith(). The first call uses 5.4
// GB of disk, because PyPI has only the CUDA build.

import { type Python, pythonWith } from './python.ts';

/** A string is the reason to skip. */
export function torchPython(): Promise<Python | string> {
  return pythonWith(torchPackages);
}

/** PyTorch with transformers, and scikit-learn for bags of words; as large again. */
export function textPython(): Promise<Python | string> {
  return pythonWith(textPackages);
}

/** The same with PEFT and timm, which are small. */
export function peftPython(): Promise<Python | string> {
  return pythonWith(textPackages, ['peft==0.22.0', 'timm==1.0.32', 'torchvision==0.29.2', 'pillow==12.0.0']);
}

/** The same with timm, sentence-transformers, and two readers of Parquet. */
export function embeddingPython(): Promise<Python | string> {
  const images = ['timm==1.0.32', 'torchvision==0.29.2', 'pillow==12.0.0'];
  return pythonWith(textPackages, [...images, 'sentence-transformers==6.3.0', 'pyarrow==27.0.0', 'duckdb==2.0.1']);
}

/** The same with timm, and pycocotools for evaluating detections. */
export function visionPython(): Promise<Python | string> {
  return pythonWith(textPackages, ['timm==1.0.32', 'torchvision==0.29.2', 'pillow==12.0.0', 'pycocotools==2.0.11']);
}

/** The same with TRL, PEFT and datasets. */
export function trlPython(): Promise<Python | string> {
  const datasets = ['datasets==5.2.0', 'dill==0.4.1', 'multiprocess==0.70.19', 'pyarrow==27.0.0', 'xxhash==4.1.0'];
  return pythonWith(textPackages, [
    'trl==1.20.0',
    'peft==0.22.0',
    ...datasets,
    'pandas==3.1.2',
    'python-dateutil==4.0.0',
  ]);
}

/** PyTorch with torchvision and two decoders of videos. */
export function videoPython(): Promise<Python | string> {
  return pythonWith(textPackages, ['av==18.1.0', 'torchcodec==1.0.0', 'torchvision==0.29.2', 'pillow==12.0.0']);
}

/** PyTorch with what ActionFormer's code imports. */
export function actionFormerPython(): Promise<Python | string> {
  return pythonWith(textPackages, ['pandas==3.1.1', 'python-dateutil==4.0.0', 'h5py==3.16.0']);
}

const torchPackages = ['torch==2.15.0', 'torchvision==0.29.2', 'safetensors==0.8.0'];
const textPackages = ['torch==2.15.0', 'transformers==5.27.1', 'accelerate==1.16.0', 'scikit-learn==1.9.1'];
