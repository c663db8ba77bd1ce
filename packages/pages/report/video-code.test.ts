// test/parity/exports/video-card.check.ts and video-frames.check.ts run these programs.

import assert from 'node:assert/strict';
import { it } from 'node:test';
import type { ClipSettings } from '@thaw/tasks/modalities/clips/settings.ts';
import { pixelPresets } from '@thaw/tasks/modalities/images/settings.ts';
import { goldenFile } from '../../../test/support/golden.ts';
import { type VideoFacts, videoCode } from './video-code.ts';

const golden = goldenFile(import.meta.url);
const frames = { ...pixelPresets.torch, height: 112, width: 112, resize: 'crop', frames: 8 } as const;
const settings: ClipSettings = { ...frames, sampling: 'dense', framesPerSecond: 4, segments: 2 };
const facts: VideoFacts = {
  written: ['onnx'],
  possible: ['transformers', 'onnx'],
  ending: 'softmax',
  temperature: 1,
  isForPeft: false,
};

it("a video model's card has programs that apply its test views and its temperature", () => {
  const testViews = { clips: 2, crops: 1 };
  golden('all programs', videoCode(settings, { ...facts, isForPeft: true, temperature: 1.5, testViews }));
});

it("a video model's card has programs only for the formats that support it", () => {
  const text = videoCode(settings, { ...facts, possible: ['onnx'] }).join('\n');
  assert.match(text, /import onnxruntime/);
  assert.doesNotMatch(text, /torch|Temperature/);
  assert.deepEqual(videoCode(settings, { ...facts, possible: [] }), []);
});

it('the PyTorch program of a multi-label video model scores each label independently', () => {
  assert.match(videoCode(settings, { ...facts, ending: 'sigmoid' }).join('\n'), /logits\.sigmoid\(\)/);
});
