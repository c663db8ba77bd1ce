// Validates a layer's `axis` option. Thaw's models are channels-last, so only the last axis is supported.

import { badConfig, type ConfiguredLayer } from './layer-config.ts';
import type { Shape } from './layer-kind.ts';

export function requireLastAxis(layer: ConfiguredLayer, input: Shape): void {
  const axis = layer.config.axis ?? -1;
  const last = Array.isArray(axis) && axis.length === 1 ? axis[0] : axis;
  if (last !== -1 && last !== input.length) throw badConfig(layer, 'axis', 'the last axis');
}
