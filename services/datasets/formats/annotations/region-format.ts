// Makes formats of the readers of annotation tools' files: pictures with boxes, points, outlines or masks.

import path from 'node:path';
import { isReadBy } from '@thaw/common/data/earlier-rules.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import type { LabelWriter } from '../label-writer.ts';
import { isFileOf, ListedPlace } from '../listed-place.ts';
import type { SampleFormat, SampleWishes } from '../sample-format.ts';
import { findClassList } from './classes/class-list.ts';
import type { ListedPictures, RegionSource } from './listed-picture.ts';
import { readRegions } from './read-regions.ts';
import { dataFolderOf, requirePlaces } from './splits/data-yaml.ts';

/**
 * `list`: lists the pictures with labels of this format; null where there are none. Throws SourceNotFound or
 * DataInvalid.
 */
export function regionFormat(
  title: string,
  writers: readonly LabelWriter[],
  list: (source: RegionSource) => Promise<ListedPictures | null>,
): SampleFormat {
  return {
    title,
    writers,
    async find(place, wishes) {
      const source = await sourceAt(place, wishes);
      const listed = await list(source);
      if (!listed) return null;
      if (listed.pictures.length === 0) throw noPictures(listed, place);
      const read = () => readRegions(listed, source);
      const files = async () => filesOf(source, (await read()).samples.files);
      return { read, files, besideBoxes: () => besideBoxes(listed) };
    },
  };
}

/** How many pictures are looked at for outlines. */
const lookedMax = 16;

async function besideBoxes({ skeletons = [], pictures }: ListedPictures): Promise<('points' | 'outlines')[]> {
  // The size decides where objects are, and not what they have. A mistake is reported when the labels are read.
  const reading = pictures.slice(0, lookedMax).map((one) => one.read({ width: 1000, height: 1000 }).catch(() => null));
  const objects = (await Promise.all(reading)).flatMap((one) => (one?.kind === 'objects' ? one.objects : []));
  const hasOutlines = objects.some(({ polygons, runs }) => polygons ?? runs);
  return [...(skeletons.length > 0 ? (['points'] as const) : []), ...(hasOutlines ? (['outlines'] as const) : [])];
}

/** Whether a file stands for its folder: people often name the file that other training programs ask for. */
function isOfFolder(file: string): boolean {
  return /\.(ya?ml|txt|names)$/.test(file);
}

async function sourceAt(place: ListedPlace, { labels, of, dataRules }: SampleWishes): Promise<RegionSource> {
  const { field, location, isFile } = place;
  const wanted = labels === 'masks' || labels === 'points' || labels === 'outlines' ? labels : 'boxes';
  const wishes = { field, of, wanted, isAsBefore: isReadBy(3, dataRules) } as const;
  if (isFile && !isOfFolder(location))
    return { ...wishes, root: path.dirname(location), only: path.basename(location), files: [], pictures: [] };
  const isNamed = isFile && /\.ya?ml$/.test(location) && !wishes.isAsBefore;
  const folder = isNamed ? await dataFolder(place) : isFile ? place.above : place;
  const files = [...(await folder.listing()).files];
  const pictures = files.filter((file) => isFileOf(of, file));
  if (isNamed && pictures.length === 0) await requirePlaces(location, field);
  return { ...wishes, root: folder.location, files, pictures, ...(isNamed && { named: location }) };
}

/** Folders of data that lie elsewhere than their data.yaml, which all formats look at. */
const dataFolders = new WeakMap<ListedPlace, ListedPlace>();

async function dataFolder(place: ListedPlace): Promise<ListedPlace> {
  const { field, location, above } = place;
  const folder = await dataFolderOf(location, field);
  if (folder === above.location) return above;
  const known = dataFolders.get(place) ?? new ListedPlace(folder, { field, isFile: false });
  dataFolders.set(place, known);
  return known;
}

/** Files that annotation tools write: labels, names of classes, and lists of sets. */
const labelFiles = /\.(txt|names|json|xml|ya?ml)$/i;

/**
 * The pictures and labels of a folder, or a list alone, and the pictures that lie elsewhere. Where a folder is one set
 * of several, names of classes lie above it.
 */
async function filesOf(source: RegionSource, pictures: Iterable<string>): Promise<Iterable<string>> {
  const { root, only, of, named } = source;
  const classes = only === undefined ? await findClassList(source) : null;
  const files = source.files.filter((file) => labelFiles.test(file) || isFileOf(of, file));
  const here = only === undefined ? files : [only];
  const beside = [classes?.file, named].filter((file) => file !== undefined);
  return new Set([...beside, ...here.map((file) => path.join(root, file)), ...pictures]);
}

function noPictures({ missing }: ListedPictures, { location, field }: ListedPlace): ThawError {
  if (missing.length === 0) {
    return new ThawError(
      'DataInvalid',
      `${field}: ${location}: found a list without pictures; expected some with labels`,
    );
  }
  const found = `found none of ${missing.length} labelled pictures, such as ${missing[0]}`;
  const expected = 'expected them beside their labels: CVAT and Label Studio export them on request only';
  return new ThawError('SourceNotFound', `${field}: ${location}: ${found}; ${expected}`);
}
