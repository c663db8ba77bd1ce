// Runs the ONNX export in the text-generation pipeline of transformers.js. The library is not a dependency of Thaw; it
// must be installed next to Thaw or on NODE_PATH.

import { readFile, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { fixedDate } from '@thaw/tasks/modalities/texts/chat-template.ts';
import { repositoryRoot } from '../../packages/setup/locations.mjs';
import type { ExportRuntime, RuntimeOutput } from './export-runtime.ts';
import { missingCode, withExternalProcess } from './external-process.ts';

const library = '@huggingface/transformers';

/** Reads prompts from the file in the first argument and writes outputs to the file in the second. */
const script = `
const fs = require('node:fs');
const wanted = JSON.parse(fs.readFileSync(process.argv[1], 'utf8'));
// Nothing is imported from the working folder.
const besideThaw = require('node:module').createRequire(wanted.beside);
try {
  besideThaw.resolve('${library}');
} catch {
  process.exit(${missingCode});
}
const { env, pipeline } = besideThaw('${library}');
env.allowRemoteModels = false;

function likeliestOf(logits) {
  const best = [];
  for (let token = 0; token < logits.length; token++) {
    if (best.length === wanted.listed && logits[token] <= logits[best.at(-1)]) continue;
    best.push(token);
    best.sort((a, b) => logits[b] - logits[a]).splice(wanted.listed);
  }
  const most = logits[best[0]];
  const total = Math.log(logits.reduce((sum, logit) => sum + Math.exp(logit - most), 0));
  return best.map((token) => [token, logits[token] - most - total]);
}

async function answerTo(write, { prompt, tokensMax }) {
  const { tokenizer, model } = write;
  const isText = typeof prompt === 'string';
  // Pin the date, which some chat templates insert.
  const template = isText ? {} : { chat_template: wanted.fixedDate + tokenizer.get_chat_template() };
  const style = { tokenize: false, add_generation_prompt: true, ...template };
  const text = isText ? prompt : tokenizer.apply_chat_template(prompt, style);
  const expected = tokenizer.encode(text, { add_special_tokens: isText });
  const most = Math.min(tokensMax, wanted.contextLength - expected.length);
  const [streamed, likeliest] = [[], []];
  if (expected.length > 0 && most > 0) {
    await write(prompt, {
      ...template,
      add_special_tokens: true, max_new_tokens: most, do_sample: false, repetition_penalty: 1,
      logits_processor: [(_, logits) => (likeliest.push(likeliestOf(logits.data)), logits)],
      streamer: { put: ([tokens]) => streamed.push(tokens.map(Number)), end() {} },
    });
  }
  const [question = expected, ...written] = streamed;
  const answer = written.flat();
  const ends = [model.generation_config?.eos_token_id ?? model.config.eos_token_id].flat();
  return { text, question, answer, likeliest, isEnded: ends.includes(answer.at(-1)) };
}

async function answerAll() {
  const write = await pipeline('text-generation', wanted.folder, { session_options: { intraOpNumThreads: 1 } });
  const answers = [];
  for (const one of wanted.questions) answers.push(await answerTo(write, one));
  fs.writeFileSync(process.argv[2], JSON.stringify(answers));
}

answerAll().catch((thrown) => {
  console.error(String(thrown?.message ?? thrown).replaceAll('\\n', ' '));
  process.exitCode = 1;
});
`;

export const transformersJs: ExportRuntime = {
  format: 'onnx',
  name: 'transformers.js',
  needs: `${library} next to Thaw or on NODE_PATH`,
  files: ({ writerOnnx, transformersConfig }) => [writerOnnx, transformersConfig],
  async generate({ files, questions, contextLength, listed, folder, env, signal }) {
    const [requestFile, outputFile] = [path.join(folder, 'request.json'), path.join(folder, 'outputs.json')];
    const packageFile = path.join(repositoryRoot, 'package.json');
    const request = { folder: files.modelFolder, beside: packageFile, questions, contextLength, listed, fixedDate };
    await writeFile(requestFile, JSON.stringify(request));
    const command = [process.execPath, '--input-type=commonjs', '--eval', script, requestFile, outputFile] as const;
    return withExternalProcess(command, { env, signal }, async (child) => {
      await child.exited;
      return JSON.parse(await readFile(outputFile, 'utf8')) as RuntimeOutput[];
    });
  },
};
