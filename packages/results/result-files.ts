// Paths of the files in a run's output folder. `thaw predict`, `thaw evaluate` and users' own programs read them.

import path from 'node:path';

export interface ResultFiles {
  readonly modelFolder: string;
  /** The model as a tfjs layers-model. Its weight files are in the same folder. */
  readonly modelJson: string;
  readonly safetensors: string;
  /** The model in Keras' older whole-model file. */
  readonly kerasH5: string;
  /** The model in Keras 3's archive. */
  readonly kerasArchive: string;
  /** The model as ONNX. */
  readonly onnx: string;
  /** A language model as ONNX with a KV cache, at the path that transformers.js expects. */
  readonly writerOnnx: string;
  /** The only file of the TensorFlow SavedModel. Loaders take its folder's path. */
  readonly savedModel: string;
  /** The model in timm's format, in its own folder. */
  readonly timmConfig: string;
  readonly timmWeights: string;
  /** The files of the format `transformers`, in a folder of their own. */
  readonly classifierConfig: string;
  readonly classifierProcessor: string;
  readonly classifierWeights: string;
  /** A video classifier's head, and the Python module that puts it on the encoder. */
  readonly classifierHead: string;
  readonly classifierModule: string;
  /** The model for llama.cpp, and Ollama's Modelfile for it. */
  readonly gguf: string;
  readonly modelfile: string;
  /** Thaw's own model graph, with the tensor names of the safetensors file. */
  readonly graph: string;
  /** Hashes of the samples that the model was trained on. */
  readonly trainedSamples: string;
  /** The tokenizer of a text model, in transformers' format. */
  readonly tokenizer: string;
  readonly tokenizerConfig: string;
  /** A chat model's EOS tokens, in transformers' format. */
  readonly generationConfig: string;
  /** The model config, for models that transformers or transformers.js can load. */
  readonly transformersConfig: string;
  readonly preprocessorConfig: string;
  /** The PEFT adapter config, for a LoRA run whose base model exists in PyTorch. */
  readonly adapterConfig: string;
  readonly adapterWeights: string;
  /** A video classifier's head, and the Python module that puts it on the adapted encoder. */
  readonly adapterHead: string;
  readonly adapterModule: string;
  readonly labels: string;
  readonly preprocessing: string;
  /** The temperature of predictions, for a calibrated model only. */
  readonly calibration: string;
  /** Per-label decision thresholds of a multi-label model, or a detector's confidence threshold. */
  readonly thresholds: string;
  /** Held-out prompts for checking the exports of a generative model. */
  readonly questions: string;
  /** All samples that were skipped, if there are any. */
  readonly badSamples: string;
  /** A classifier's samples, with the most suspicious labels first. The user may correct it. */
  readonly labelReview: string;
  /** What inference needs from the report, in the model folder. */
  readonly inference: string;
  /** The export that `--overwrite` replaces, until the new run has succeeded. */
  readonly previousModel: string;
  /** The model card. */
  readonly card: string;
  readonly report: string;
  /** The report as a page for a browser. */
  readonly page: string;
  readonly events: string;
  /** Folder with the TensorBoard event files. */
  readonly tensorboard: string;
  /** Folder with one log for each process. */
  readonly logs: string;
  /** Records which job owns OUT. This and the following files are internal. */
  readonly jobMark: string;
  /** The job's access token, which lets a process join the job. */
  readonly token: string;
  /** The coordinator's address, while it is running. */
  readonly coordinator: string;
  /** The original job, for resuming the run. */
  readonly givenJob: string;
  /** Folder with the summary and the extracted samples of the dataset, for resuming the run. */
  readonly dataset: string;
  /** The record of the training samples, from the start of the run on. */
  readonly savedSamples: string;
  /** The fingerprints of the training samples. */
  readonly fingerprints: string;
  /** The raw test statistics of one cross-validation fold. */
  readonly testedFold: string;
  /** The trained tensors of a served run, which later runs use to test it again. */
  readonly trained: string;
  /** Lists the job's part of a workspace's feature store. */
  readonly usedPacks: string;
  /** Identifies the job's MLflow run. */
  readonly mlflow: string;
  /** Folder with content-addressed files, such as checkpoints. */
  readonly blobs: string;
  /** Folder with the NATS broker's data. */
  readonly broker: string;
}

export function resultFiles(out: string): ResultFiles {
  return filesIn(out, path.join(out, 'model'));
}

/** The files of a model folder without its run. It has its own copies of the labels and other settings. */
export function modelFolderFiles(modelFolder: string): ResultFiles {
  const files = filesIn(modelFolder, modelFolder);
  return { ...files, report: files.inference };
}

function filesIn(out: string, modelFolder: string): ResultFiles {
  return {
    modelFolder,
    modelJson: path.join(modelFolder, 'model.json'),
    safetensors: path.join(modelFolder, 'model.safetensors'),
    kerasH5: path.join(modelFolder, 'model.h5'),
    kerasArchive: path.join(modelFolder, 'model.keras'),
    onnx: path.join(modelFolder, 'model.onnx'),
    writerOnnx: path.join(modelFolder, 'onnx', 'model.onnx'),
    savedModel: path.join(modelFolder, 'saved_model', 'saved_model.pb'),
    timmConfig: path.join(modelFolder, 'timm', 'config.json'),
    timmWeights: path.join(modelFolder, 'timm', 'model.safetensors'),
    classifierConfig: path.join(modelFolder, 'transformers', 'config.json'),
    classifierProcessor: path.join(modelFolder, 'transformers', 'preprocessor_config.json'),
    classifierWeights: path.join(modelFolder, 'transformers', 'model.safetensors'),
    classifierHead: path.join(modelFolder, 'transformers', 'head.safetensors'),
    classifierModule: path.join(modelFolder, 'transformers', 'video_classifier.py'),
    gguf: path.join(modelFolder, 'model.gguf'),
    modelfile: path.join(modelFolder, 'Modelfile'),
    graph: path.join(modelFolder, 'graph.json'),
    trainedSamples: path.join(modelFolder, 'trained-samples.json'),
    tokenizer: path.join(modelFolder, 'tokenizer.json'),
    tokenizerConfig: path.join(modelFolder, 'tokenizer_config.json'),
    generationConfig: path.join(modelFolder, 'generation_config.json'),
    transformersConfig: path.join(modelFolder, 'config.json'),
    preprocessorConfig: path.join(modelFolder, 'preprocessor_config.json'),
    adapterConfig: path.join(modelFolder, 'adapter', 'adapter_config.json'),
    adapterWeights: path.join(modelFolder, 'adapter', 'adapter_model.safetensors'),
    adapterHead: path.join(modelFolder, 'adapter', 'head.safetensors'),
    adapterModule: path.join(modelFolder, 'adapter', 'video_classifier.py'),
    labels: path.join(out, 'labels.json'),
    preprocessing: path.join(out, 'preprocessing.json'),
    calibration: path.join(out, 'calibration.json'),
    thresholds: path.join(out, 'thresholds.json'),
    questions: path.join(out, 'questions.json'),
    badSamples: path.join(out, 'skipped-samples.csv'),
    labelReview: path.join(out, 'label-review.csv'),
    inference: path.join(modelFolder, 'inference.json'),
    previousModel: path.join(out, 'previous-model'),
    card: path.join(out, 'README.md'),
    report: path.join(out, 'report.json'),
    page: path.join(out, 'report.html'),
    events: path.join(out, 'events.jsonl'),
    tensorboard: path.join(out, 'tensorboard'),
    logs: path.join(out, 'logs'),
    jobMark: path.join(out, '.thaw', 'job.json'),
    token: path.join(out, '.thaw', 'token'),
    coordinator: path.join(out, '.thaw', 'coordinator.json'),
    givenJob: path.join(out, '.thaw', 'given-job.json'),
    dataset: path.join(out, '.thaw', 'dataset'),
    savedSamples: path.join(out, '.thaw', 'dataset', 'samples.json'),
    fingerprints: path.join(out, '.thaw', 'fingerprints'),
    testedFold: path.join(out, '.thaw', 'tested-fold.json'),
    trained: path.join(out, '.thaw', 'trained.safetensors'),
    usedPacks: path.join(out, '.thaw', 'used-packs.txt'),
    mlflow: path.join(out, '.thaw', 'mlflow.json'),
    blobs: path.join(out, '.thaw', 'blobs'),
    broker: path.join(out, '.thaw', 'broker'),
  };
}

/** All files and folders that a run can have in its output folder. */
export function resultPaths(out: string): string[] {
  return Object.values(resultFiles(out));
}
