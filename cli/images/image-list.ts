// Defines the contents of the two container images.

import { type ProgramName, programSources } from '@thaw/common/system/program-list.ts';

export type ImageName = 'thaw' | 'thaw-trainer';

export interface ImageContents {
  readonly name: ImageName;
  readonly purpose: string;
  readonly programs: readonly ProgramName[];
  /** Names of commands on PATH, with the program that each of them starts. */
  readonly commands: ReadonlyMap<string, ProgramName>;
  /** npm packages that Node loads from their own files, with everything that they depend on. */
  readonly packages: readonly string[];
  /** Whether the image includes the digits example, because a pod may be unable to reach a package registry. */
  readonly hasExamples: boolean;
  readonly hasTensorflow: boolean;
  /** The container's default command. */
  readonly command: string;
}

const imageOfProgram: Readonly<Record<ProgramName, ImageName | 'both'>> = {
  cli: 'both',
  coordinator: 'thaw',
  digests: 'both',
  trainer: 'thaw-trainer',
  comms: 'thaw-trainer',
  loading: 'both',
  probes: 'thaw-trainer',
  trial: 'thaw-trainer',
  // Preprocessing pods need no engine, so they start from the small image.
  preprocessor: 'thaw',
  inference: 'thaw-trainer',
  decoding: 'thaw-trainer',
  operator: 'thaw',
};

function programsOf(image: ImageName): ProgramName[] {
  return (Object.keys(imageOfProgram) as ProgramName[]).filter((name) =>
    [image, 'both'].includes(imageOfProgram[name]),
  );
}

/**
 * Maps command names to programs: `thaw` is the CLI, `thaw-trainer` the trainer. Only a package's main.ts and the
 * preprocessor become commands.
 */
function commandsOf(programs: readonly ProgramName[]): Map<string, ProgramName> {
  const entryPoints = programs.filter(
    (name) => name === 'preprocessor' || /^@thaw\/[^/]+\/main\.ts$/.test(programSources[name]),
  );
  return new Map(entryPoints.map((name) => [name === 'cli' ? 'thaw' : `thaw-${name}`, name]));
}

const nonTrainerPrograms = programsOf('thaw');
const nonTrainerCommands = commandsOf(nonTrainerPrograms);
const trainerPrograms = programsOf('thaw-trainer');

export const thawImage: ImageContents = {
  name: 'thaw',
  purpose: `runs everything except trainers: ${[...nonTrainerCommands.keys(), 'nats-server'].join(', ')}`,
  programs: nonTrainerPrograms,
  commands: nonTrainerCommands,
  packages: ['sharp'],
  hasExamples: true,
  hasTensorflow: false,
  command: 'thaw',
};

export const trainerImage: ImageContents = {
  name: 'thaw-trainer',
  purpose: 'trains, joins runs, predicts and evaluates; coordinators use the image thaw',
  programs: trainerPrograms,
  commands: commandsOf(trainerPrograms),
  packages: ['sharp', 'koffi'],
  hasExamples: false,
  hasTensorflow: true,
  command: 'thaw-trainer',
};

export const images: readonly ImageContents[] = [thawImage, trainerImage];
