// Rejects common model file formats that Thaw cannot open, and suggests an alternative.

import { ThawError } from '@thaw/common/errors/thaw-error.ts';

/** Rejects a file by its extension; `location` is its path without `file:`. Throws NotSupported. */
export function refuseByName(location: string): void {
  const refusal = refusals.find(([ending]) => ending.test(location))?.[1];
  if (refusal !== undefined) throw new ThawError('NotSupported', `spec.model.source: file:${location}: ${refusal}`);
}

const refusals: readonly (readonly [ending: RegExp, message: string])[] = [
  [
    /\.(pt|pth|bin|ckpt|pkl)$/i,
    'found a PyTorch pickle, which can run code when loaded; convert it to safetensors in Python: ' +
      'safetensors.torch.save_file(torch.load(FILE, weights_only=True), "model.safetensors")',
  ],
  [
    /\.safetensors$/i,
    'found weights without an architecture; set model.source to builtin:NAME and model.weights.source to this file',
  ],
];
