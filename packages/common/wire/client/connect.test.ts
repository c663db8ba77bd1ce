import assert from 'node:assert/strict';
import { test } from 'node:test';
import { recognizedOptions } from '@grpc/grpc-js/build/src/channel-options.js';
import { channelOptions, connectJobs } from './connect.ts';

test('every gRPC channel option is a name that grpc-js recognizes, since unknown names are silently ignored', () => {
  assert.deepEqual(
    Object.keys(channelOptions).filter((name) => !Object.hasOwn(recognizedOptions, name)),
    [],
  );
});

test('a token with a line break is rejected with an error that names THAW_TOKEN', () => {
  assert.throws(() => connectJobs('127.0.0.1:1', { certificates: null, token: 'first\nsecond' }), {
    code: 'SettingInvalid',
    message: /^THAW_TOKEN: found a line break/,
  });
});
