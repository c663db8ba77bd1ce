// The example model and data bundled in container images, because a pod may have no access to registries or the Hub.

import { fileURLToPath } from 'node:url';

/** The pretrained model of the digits examples. */
export const exampleModelSource = 'hf:timm/mobilenetv2_100.ra_in1k';

/** The example dataset bundled in container images. */
export const shippedData = 'mnist-digits';

/** The container image's folder of prebuilt examples or Hub models. It does not exist outside images. */
export function shippedFolder(what: 'examples' | 'hub'): string {
  return fileURLToPath(new URL(`../../../made/${what}/`, import.meta.url));
}
