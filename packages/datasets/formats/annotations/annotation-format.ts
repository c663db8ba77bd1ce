// Wraps a reader of image annotations (bounding boxes, keypoints, instance masks or semantic masks) as a dataset
// format.

import path from 'node:path';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { labelRules } from '@thaw/common/labels/label-kinds.ts';
import { type DataPath, isSampleFile } from '../data-path.ts';
import type { LabelWriter } from '../label-writer.ts';
import type { FoundData, ReaderOptions, SampleFormat } from '../sample-format.ts';
import { skipFiles } from '../shared/skip-files.ts';
import { findClassList } from './classes/class-list.ts';
import type { AnnotationSource, ListedImages } from './listed-image.ts';
import { readAnnotations } from './read-annotations.ts';
import { dataFolderOf, requireSplitPaths } from './splits/data-yaml.ts';

/**
 * `list` returns the images annotated in this format, or null if there are none. A format that is expensive to list
 * returns a function instead, which is called only if the dataset is read. Both throw SourceNotFound or DataInvalid.
 */
export function annotationFormat(
  title: string,
  writers: readonly LabelWriter[],
  list: (source: AnnotationSource) => Promise<ListedImages | (() => Promise<ListedImages>) | null>,
): SampleFormat {
  return {
    title,
    writers,
    async find(dataPath, options) {
      const source = await sourceAt(dataPath, options);
      const found = await list(source);
      if (!found) return null;
      const isDeferred = typeof found === 'function';
      if (!isDeferred) requireImages(found, dataPath);
      const read = async () => {
        const listed = isDeferred ? requireImages(await found(), dataPath) : found;
        for (const [name, pattern] of Object.entries(exportFiles))
          skipFiles(
            source.files.filter((file) => pattern.test(file)),
            source,
            { name, isMetadata: true },
          );
        if (source.named !== undefined) source.ledger.useFile(source.named);
        return readAnnotations(listed, source);
      };
      const files = async () => filesOf(source, (await read()).samples.files);
      return {
        folder: source.folder,
        read,
        files,
        ...(!isDeferred && { extraAnnotations: () => extraAnnotations(found) }),
      };
    },
  };
}

/** Files of standard exports that a task may not need. */
const exportFiles = {
  'export settings': /(^|\/)((notes|dataset_meta)\.json|obj\.data|manifest\.jsonl)$/,
  'class lists':
    /(^|\/)((classes|class_?names|labels|labelmap)\.txt|_classes\.csv|_darknet\.labels|[^/]*\.(names|pbtxt))$/,
  'labels of other tasks':
    /(^|\/)(Segmentation(Class|Object)\w*\/|(captions|person_keypoints|stuff|image_info)_[^/]*\.json$)/,
  visualizations: /(^|\/)\w*Visualization\//,
};

/** Number of images that are inspected for instance masks. */
const inspectedMax = 16;

async function extraAnnotations({ skeletons = [], images }: ListedImages): Promise<('points' | 'outlines')[]> {
  // Any size works, because only the annotation types matter here. Errors are reported when the labels are read.
  const reading = images.slice(0, inspectedMax).map((one) => one.read({ width: 1000, height: 1000 }).catch(() => null));
  const objects = (await Promise.all(reading)).flatMap((one) => (one?.kind === 'objects' ? one.objects : []));
  const hasMasks = objects.some(({ polygons, runs }) => polygons ?? runs);
  return [...(skeletons.length > 0 ? (['points'] as const) : []), ...(hasMasks ? (['outlines'] as const) : [])];
}

/** Whether a file represents its whole folder. Users often pass the file that other training tools expect. */
function representsFolder(file: string): boolean {
  return /\.(ya?ml|txt|names)$/i.test(file);
}

async function sourceAt(
  dataPath: DataPath,
  given: ReaderOptions,
): Promise<AnnotationSource & Pick<FoundData, 'folder'>> {
  const { labels, of } = given;
  const { field, location, isFile } = dataPath;
  const wanted = labelRules(labels).imageAnnotation ?? 'boxes';
  const options = { ...given, field, wanted } as const;
  if (isFile && !representsFolder(location))
    return { ...options, root: path.dirname(location), only: path.basename(location), files: [], images: [] };
  const isNamed = isFile && /\.ya?ml$/i.test(location);
  const folder = isNamed ? await dataFolder(dataPath) : isFile ? dataPath.above : dataPath;
  const files = [...(await folder.listing()).files];
  const images = files.filter((file) => isSampleFile(of, file));
  if (isNamed && images.length === 0) await requireSplitPaths(location, field);
  return { ...options, folder, root: folder.location, files, images, ...(isNamed && { named: location }) };
}

/** Caches dataset folders that differ from their data.yaml's folder, because every format lists them. */
const dataFolders = new WeakMap<DataPath, DataPath>();

async function dataFolder(dataPath: DataPath): Promise<DataPath> {
  const { field, location, above } = dataPath;
  const folder = await dataFolderOf(location, field);
  if (folder === above.location) return above;
  const known = dataFolders.get(dataPath) ?? dataPath.folderAt(folder);
  dataFolders.set(dataPath, known);
  return known;
}

/** Files that annotation tools write: labels, class names and split lists. */
const labelFiles = /\.(txt|names|jsonl?|[ct]sv|parquet|xml|ya?ml)$/i;

/**
 * Returns all files of the dataset: the folder's images and labels (or the single annotation file), images stored
 * elsewhere, and the class list, which may be in the parent folder.
 */
async function filesOf(source: AnnotationSource, images: Iterable<string>): Promise<Iterable<string>> {
  const { root, only, of, named } = source;
  const classes = only === undefined ? await findClassList(source) : null;
  const files = source.files.filter((file) => labelFiles.test(file) || isSampleFile(of, file));
  const here = only === undefined ? files : [only];
  const metadataFiles = [classes?.file, named].filter((file) => file !== undefined);
  return new Set([...metadataFiles, ...here.map((file) => path.join(root, file)), ...images]);
}

function requireImages(listed: ListedImages, dataPath: DataPath): ListedImages {
  if (listed.images.length === 0) throw noImagesError(listed, dataPath);
  return listed;
}

function noImagesError({ missing, searched }: ListedImages, { location, field }: DataPath): ThawError {
  if (missing.length === 0) {
    return new ThawError(
      'DataInvalid',
      `${field}: ${location}: the annotations list no images; expected annotated images`,
    );
  }
  const found = `found none of the ${missing.length} annotated images, such as ${missing[0]}${searched ? `; searched ${searched}` : ''}`;
  const expected = 'expected them next to their labels; CVAT and Label Studio export images only on request';
  return new ThawError('SourceNotFound', `${field}: ${location}: ${found}; ${expected}`);
}
