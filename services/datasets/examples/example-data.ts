// The data sets that `example:` names. Each is made in the cache folder when it is first used.

import type { EarlierRules } from '@thaw/common/data/earlier-rules.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import type { Fetching, MayFetch } from '@thaw/fetching/fetching.ts';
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

type MakeExample = (cacheDirectory: string, fetching?: Fetching, dataRules?: EarlierRules) => Promise<string>;

/** Functions that make each example, and return a folder of classes or a list. */
const examples: ReadonlyMap<string, MakeExample> = new Map<string, MakeExample>([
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

interface ExamplePlace extends MayFetch {
  readonly cacheDirectory: string;
  readonly dataRules?: EarlierRules | undefined;
}

/** Returns the place of an example. `field` names the job's field in errors. Throws SourceNotFound. */
export function exampleData(
  name: string,
  field: string,
  { cacheDirectory, fetching, dataRules }: ExamplePlace,
): Promise<string> {
  const make = examples.get(name);
  if (make) return make(cacheDirectory, fetching, dataRules);
  const known = [...examples.keys()].join(', ');
  throw new ThawError('SourceNotFound', `${field}: there is no example data set "${name}"; there is ${known}`);
}
