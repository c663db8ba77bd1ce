import assert from 'node:assert/strict';
import { chmod, readFile, rm } from 'node:fs/promises';
import path from 'node:path';
import { after, before, it } from 'node:test';
import { resultFiles } from '@thaw/results/result-files.ts';
import { syntheticDecoders, writeSyntheticOutput } from '../../test/support/fixtures/synthetic-decoders.ts';
import { temporaryFolder, writeFiles } from '../../test/support/fixtures/temporary-folder.ts';
import { writeTinyResult } from '../../test/support/fixtures/tiny-result.ts';
import { checkText } from '../export-check/check-text.ts';
import { type CapturedWorld, capturedWorld } from '../testing/captured-world.ts';
import type { RunView } from '../view/run-view.ts';
import { checkCommand, withExportChecks } from './model-check.ts';
import { exportCommand } from './model-export.ts';
import { successOf } from './run-ending.ts';

const folder = await temporaryFolder({ after });
before(async () => {
  await writeSyntheticOutput(folder, syntheticDecoders.Qwen3, ['gguf']);
  await writeFiles(folder, { 'broken/llama-server': '#!/bin/sh\necho "error loading model: too old" >&2\nexit 1\n' });
  await chmod(path.join(folder, 'broken/llama-server'), 0o755);
});

/** A world whose PATH has only this folder. */
function worldWith(programs: string): CapturedWorld {
  return { ...capturedWorld({ cwd: folder, cacheDirectory: folder }), env: { PATH: path.join(folder, programs) } };
}

it('a chat fine-tuning run saves sample prompts, which are later used to verify the exported model', async () => {
  const { questions } = JSON.parse(await readFile(path.join(folder, 'out/questions.json'), 'utf8'));
  assert.ok(questions.length > 0);
  for (const { turns, text, tokens } of questions) {
    assert.equal(text, `<turn>u\na<over>\n<turn>a\nb<over>\n<turn>u\n${turns[2].content}<over>\n<turn>a\n`);
    assert.ok(tokens.length > 30);
  }
});

it('thaw model export suggests thaw model check if no runtime is installed to verify the export', async () => {
  const world = worldWith('none');
  await exportCommand(world).parseAsync(['out', '--format', 'gguf'], { from: 'user' });
  assert.equal(world.stdoutText(), 'out/model/model.gguf\n');
  assert.match(world.stderrText(), /gguf .*not checked: .*llama-server.*`thaw model check out`\n$/);
});

it('thaw model check fails if neither transformers nor llama.cpp is installed', async () => {
  const world = worldWith('none');
  await assert.rejects(checkCommand(world).parseAsync(['out', '--json'], { from: 'user' }), { code: 'SetupMissing' });
  const { checks } = JSON.parse(world.stdoutText()) as { checks: { program: string; outcome: string }[] };
  const outcomes = checks.map(({ program, outcome }) => `${program} ${outcome}`);
  assert.deepEqual(outcomes, ['transformers unchecked', 'llama.cpp unchecked']);
});

it('a run fails its final export verification if llama.cpp cannot load the exported model', async () => {
  const out = path.join(folder, 'out');
  const view = { starting: () => undefined } as unknown as RunView;
  const ended = async (world: CapturedWorld) => withExportChecks(world, out, await successOf(world, out), view);
  const without = await ended(worldWith('none'));
  assert.equal(without.kind === 'succeeded' && without.checked?.checks.length, 2);
  const failed = await ended(worldWith('broken'));
  assert.ok(failed.kind === 'failed');
  assert.deepEqual([failed.code, failed.logLines], ['ExportDiffers', []]);
  assert.match(failed.message, /^gguf .*code 1: error loading model: too old$/);
  assert.match(failed.kept, / in out; `thaw model check out`/);
});

it('a job that exports to GGUF is rejected before training if llama.cpp does not support the model', async () => {
  const biased = { ...syntheticDecoders.Qwen3, config: { model_type: 'qwen3', head_dim: 8, attention_bias: true } };
  await assert.rejects(writeSyntheticOutput(path.join(folder, 'biased'), biased, ['gguf']), {
    code: 'NotSupported',
    message: /spec\.output\.formats: gguf .*attention_bias.*Qwen3/,
  });
  await assert.rejects(writeTinyResult(path.join(folder, 'pictures'), { formats: ['gguf'] }), {
    code: 'NotSupported',
    message: /gguf .*Llama, Mistral, Qwen2, Qwen3/,
  });
});

it('thaw model check suggests thaw model export for a format that has not been exported', async () => {
  await assert.rejects(checkCommand(worldWith('none')).parseAsync(['out', '--format', 'onnx'], { from: 'user' }), {
    code: 'SourceNotFound',
    message: /^out: .*`thaw model export out --format onnx`/,
  });
});

it('a run skips export verification and still succeeds if the saved test prompts are corrupt', async (context) => {
  const out = path.join(folder, 'out');
  const questions = await readFile(path.join(out, 'questions.json'));
  context.after(() => writeFiles(out, { 'questions.json': questions }));
  await writeFiles(out, { 'questions.json': '{' });
  const world = worldWith('none');
  const ending = await withExportChecks(world, out, await successOf(world, out), {} as RunView);
  assert.ok(ending.kind === 'succeeded');
  const said = ending.checked?.checks.map((check) => checkText(check, 'later')).join('\n');
  assert.match(
    said ?? '',
    /^safetensors in transformers was not checked: \S+questions\.json .*\ngguf in llama\.cpp was not checked: /,
  );
  await rm(path.join(out, 'questions.json'));
  await assert.rejects(checkCommand(world).parseAsync(['out'], { from: 'user' }), {
    message: /^out: .*questions\.json/,
  });
});

it('a cancelled run skips the verification of its exported models', async (context) => {
  const out = await temporaryFolder(context);
  await writeFiles('/', { [resultFiles(out).questions]: '', [resultFiles(out).gguf]: '' });
  const ending = { kind: 'cancelled', kept: '' } as const;
  assert.deepEqual(await withExportChecks(worldWith('none'), out, ending, {} as RunView), ending);
});
