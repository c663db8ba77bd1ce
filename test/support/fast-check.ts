// fast-check with a fixed seed, so that a property test has the same outcome on every run. PROPERTY_SEED selects other
// inputs.

// biome-ignore lint/style/noRestrictedImports: This is the seeded wrapper.
import fc from 'fast-check';

fc.configureGlobal({ seed: Number(process.env.PROPERTY_SEED ?? 1) });

export { fc };
