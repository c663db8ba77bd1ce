// The names of the `builtin:NAME` models. Their architectures are in packages/models/builtin.

/** Minimum input height and width that Keras accepts for each model. */
const inputSizesMin = {
  vgg16: 32,
  vgg19: 32,
  resnet50: 32,
  inceptionV3: 75,
  mobilenetV2: 32,
  efficientnetB0: 32,
} as const;

export type BuiltinName = keyof typeof inputSizesMin;

export const builtinNames: readonly string[] = Object.keys(inputSizesMin);

/** Minimum image height and width for a model source; undefined if it is not a built-in model. */
export function smallestImage(source: string): number | undefined {
  return Object.entries(inputSizesMin).find(([name]) => source === `builtin:${name}`)?.[1];
}
