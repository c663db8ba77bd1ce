import assert from 'node:assert/strict';
import path from 'node:path';
import { test } from 'node:test';
import { resultFiles } from './result-files.ts';

test('output files have fixed names, such as model/model.safetensors and report.json', () => {
  const found = Object.values(resultFiles('/out')).map((file) => path.relative('/out', file));
  assert.equal(new Set(found).size, found.length);
  for (const name of [
    ...['model/model.json', 'model/model.safetensors', 'model/model.h5', 'model/model.keras', 'model/model.onnx'],
    ...['model/saved_model/saved_model.pb', 'model/timm/config.json', 'model/timm/model.safetensors'],
    ...['model/config.json', 'model/tokenizer.json', 'model/tokenizer_config.json', 'model/preprocessor_config.json'],
    ...['model/adapter/adapter_config.json', 'model/adapter/adapter_model.safetensors', '.thaw/token'],
    ...['labels.json', 'README.md', 'report.json', 'report.html', 'events.jsonl', 'tensorboard', 'logs'],
    ...['model/onnx/model.onnx', 'model/model.gguf', 'model/Modelfile', 'model/generation_config.json'],
    ...['config.json', 'preprocessor_config.json', 'model.safetensors'].map((name) => `model/transformers/${name}`),
    // Later versions read these in the results and stopped runs of earlier ones.
    ...['model/graph.json', 'preprocessing.json', 'calibration.json', 'thresholds.json', 'questions.json'],
    ...['.thaw/job.json', '.thaw/given-job.json', '.thaw/tested-fold.json', '.thaw/trained.safetensors'],
    ...['.thaw/coordinator.json', '.thaw/mlflow.json', '.thaw/blobs', '.thaw/broker'],
  ]) {
    assert.ok(found.includes(name), name);
  }
  const { kerasH5, kerasArchive, timmConfig, transformersConfig, report, page } = resultFiles('/out');
  assert.deepEqual([kerasH5, kerasArchive].map(path.extname), ['.h5', '.keras']);
  assert.deepEqual([report, page].map(path.extname), ['.json', '.html']);
  assert.ok(timmConfig.includes('timm') && !transformersConfig.includes('timm'));
});
