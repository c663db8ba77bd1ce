// Reads what a job itself sets for a role's container, as opposed to the operator's defaults and the cluster's changes.

import { byteQuantityPattern, bytesOfQuantity } from '@thaw/common/text/byte-quantity.ts';
import type { Container } from './kubernetes.ts';
import { overlaid } from './overlay.ts';
import type { UserFields } from './pod-template.ts';

/** The job's `resources`, merged with the container of this name in its template. The template is not validated. */
export function jobContainer(name: string, { resources = {}, template }: UserFields = {}): Container {
  const { containers } = (template?.spec ?? {}) as { readonly containers?: unknown };
  const inTemplate = Array.isArray(containers) ? containers.find((container) => container?.name === name) : undefined;
  return overlaid({ name, resources }, inTemplate ?? {}) as Container;
}

/** Undefined if the quantity is absent or in an unusual notation. */
export function bytesInQuantity(given: string | number | undefined): number | undefined {
  const text = String(given ?? '');
  return byteQuantityPattern.test(text) ? bytesOfQuantity(text) : undefined;
}
