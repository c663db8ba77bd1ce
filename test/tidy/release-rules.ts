// Rules for releases: a release's version names one protocol and one version of the numerics.
// CONTRIBUTING.md describes the release procedure.

export interface Release {
  readonly version: string;
  readonly protocolVersion: number;
  readonly numericsVersion: number;
}

/** Edit this only when you make a release. */
export const lastRelease: Release = { version: '0.8.0', protocolVersion: 27, numericsVersion: 2 };

/** Compares the checkout with the last release. Only a later `-dev` version may differ from it. */
export function changesSinceRelease(current: Release, released: Release): string[] {
  const [major, minor] = released.version.split('.').map(Number);
  const next = `${major}.${Number(minor) + 1}.0-dev`;
  const remedy =
    `run \`npm version ${next} --no-git-tag-version && npm run generate\`, ` +
    'or, to make a release, update lastRelease in test/tidy/release-rules.ts';
  if (current.version === released.version) {
    return (['protocolVersion', 'numericsVersion'] as const)
      .filter((name) => current[name] !== released[name])
      .map((name) => `${name} is ${current[name]}, but release ${released.version} has ${released[name]}; ${remedy}`);
  }
  const upcoming = /^(\d+\.\d+\.\d+)-dev$/.exec(current.version)?.[1];
  if (upcoming && upcoming.localeCompare(released.version, 'en', { numeric: true }) > 0) return [];
  return [`package.json has version ${current.version}, but the last release is ${released.version}; ${remedy}`];
}
