import assert from 'node:assert/strict';
import os from 'node:os';
import { test } from 'node:test';
import { hubEnvironment } from './hub-environment.ts';

const cache = `${os.homedir()}/.cache/huggingface`;
const nothing = {
  endpoint: undefined,
  token: undefined,
  tokenFile: `${cache}/token`,
  isOffline: false,
  clientCache: `${cache}/hub`,
};

for (const [what, env, expected] of [
  ['no variables', {}, {}],
  ['empty variables', { HF_TOKEN: '', HF_ENDPOINT: ' ', HF_HOME: '', HF_HUB_OFFLINE: '0' }, {}],
  ['a token and a mirror', { HF_TOKEN: ' mine\n', HF_ENDPOINT: 'https://a' }, { token: 'mine', endpoint: 'https://a' }],
  ['the legacy token variable', { HUGGING_FACE_HUB_TOKEN: 'mine' }, { token: 'mine' }],
  [
    'HF_HOME before XDG_CACHE_HOME',
    { HF_HOME: '/h', XDG_CACHE_HOME: '/x' },
    { tokenFile: '/h/token', clientCache: '/h/hub' },
  ],
  [
    'XDG_CACHE_HOME',
    { XDG_CACHE_HOME: '/x' },
    { tokenFile: '/x/huggingface/token', clientCache: '/x/huggingface/hub' },
  ],
  [
    'explicit token and cache paths',
    { HF_TOKEN_PATH: '/t', HF_HUB_CACHE: '~/c' },
    { tokenFile: '/t', clientCache: `${os.homedir()}/c` },
  ],
  ['offline mode', { HF_HUB_OFFLINE: 'True' }, { isOffline: true }],
  [
    'the legacy offline and cache variables',
    { TRANSFORMERS_OFFLINE: 'yes', HUGGINGFACE_HUB_CACHE: '/c' },
    { isOffline: true, clientCache: '/c' },
  ],
  [
    'HF_TOKEN before the legacy token variable',
    { HUGGING_FACE_HUB_TOKEN: 'old', HF_TOKEN: 'new', HF_HUB_OFFLINE: 'ON' },
    { token: 'new', isOffline: true },
  ],
  ['a disabled implicit token', { HF_HUB_DISABLE_IMPLICIT_TOKEN: '1' }, { tokenFile: undefined }],
] as const) {
  test(`Hugging Face Hub settings are read from the environment: ${what}`, () => {
    assert.deepEqual(hubEnvironment(env), { ...nothing, ...expected });
  });
}
