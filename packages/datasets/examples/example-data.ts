// The built-in `example:` datasets. Each is generated in the cache folder on first use.

import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import type { DownloadListener, WithDownloadListener } from '@thaw/fetching/download-listener.ts';
import { shippedData } from '@thaw/fetching/packages/shipped.ts';
import { exampleCameraFilms } from './camera-films.ts';
import { exampleCameraMoves } from './camera-moves.ts';
import { exampleCountries } from './countries.ts';
import { exampleCountryChat } from './country-chat.ts';
import { exampleDefinitions } from './definitions.ts';
import { exampleDigits } from './digits.ts';
import { exampleDolls } from './dolls.ts';
import { exampleEmoji } from './emoji.ts';
import { exampleLicences } from './licences.ts';
import { exampleNames } from './names.ts';
import { exampleRatedSentences } from './rated-sentences.ts';
import { exampleScenes } from './scenes.ts';
import { exampleSkinPatches } from './skin-patches.ts';

type GenerateExample = (cacheDirectory: string, fetching?: DownloadListener) => Promise<string>;

/** The generator of each example, which returns the path of a folder or CSV/JSONL file. */
const examples: ReadonlyMap<string, GenerateExample> = new Map<string, GenerateExample>([
  [shippedData, exampleDigits],
  ['emoji', exampleEmoji],
  ['skin-patches', exampleSkinPatches],
  ['camera-moves', exampleCameraMoves],
  ['camera-films', exampleCameraFilms],
  ['licences', exampleLicences],
  ['definitions', exampleDefinitions],
  ['names', exampleNames],
  ['rated-sentences', exampleRatedSentences],
  ['country-questions', exampleCountries],
  ['country-chat', exampleCountryChat],
  ['scenes', exampleScenes],
  ['dolls', exampleDolls],
]);

interface ExampleOptions extends WithDownloadListener {
  readonly cacheDirectory: string;
}

/** Returns the path of an example dataset. `field` is the job field to name in errors. Throws SourceNotFound. */
export function exampleData(
  name: string,
  field: string,
  { cacheDirectory, fetching }: ExampleOptions,
): Promise<string> {
  const make = examples.get(name);
  if (make) return make(cacheDirectory, fetching);
  const known = [...examples.keys()].join(', ');
  throw new ThawError('SourceNotFound', `${field}: unknown example dataset "${name}"; expected one of ${known}`);
}
