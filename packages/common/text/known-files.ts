// Recognizes, by their first bytes, files that users pass by mistake for a text file, such as a workbook instead of its
// CSV export, or a web page instead of the raw file.

export interface KnownFile {
  /** The file type, as it follows "found" in a message. */
  readonly what: string;
  /** How to get the text from the file, where saving it in another form is not enough. */
  readonly remedy?: string;
}

type Known = readonly [start: string, what: string, remedy?: string];

const unpack = 'extract it and pass the extracted file';

/** Each signature is long enough that no ordinary text starts with it. */
const binaries: readonly Known[] = [
  ['\xD0\xCF\x11\xE0', 'a workbook (.xls)'],
  ['\x1F\x8B', 'a gzip archive', unpack],
  ['7z\xBC\xAF', 'a 7-Zip archive', unpack],
  ['Rar!\x1A', 'a RAR archive', unpack],
  ['%PDF', 'a PDF'],
  ['PAR1\x15', 'a Parquet file'],
  ['\x89HDF', 'an HDF5 file'],
  ['\x89PNG', 'an image'],
  ['\xFF\xD8\xFF', 'an image'],
  ['GIF87a', 'an image'],
  ['GIF89a', 'an image'],
  ['\x1A\x45\xDF\xA3', 'a video'],
];

const texts: readonly (readonly [start: RegExp, what: string, remedy: string])[] = [
  [
    /^\s*(<!--[\s\S]*?-->\s*)*<(!doctype html|html|head|body)\b/i,
    'a web page instead of the file',
    'download the raw file (on GitHub, use the "Raw" button)',
  ],
  [
    /^version https:\/\/git-lfs\.github\.com\/spec\//,
    'a Git LFS pointer instead of the file',
    'run `git lfs pull` to download the file',
  ],
];

/** Number of bytes to inspect. An HTML page may start with a long comment. */
export const sniffedBytes = 2000;

/** Identifies the file type; null for anything else, which is usually text. */
export function knownFile(bytes: Uint8Array): KnownFile | null {
  const start = Buffer.from(bytes.subarray(0, sniffedBytes)).toString('latin1');
  if (start.startsWith('PK\x03\x04')) return archiveOf(start);
  if (/^RIFF.{4}(WEBP|AVI |.*\0)/s.test(start)) return { what: start.slice(8, 12) === 'WEBP' ? 'an image' : 'a video' };
  if (start.startsWith('\0') && start.slice(4, 8) === 'ftyp')
    return { what: /^(heic|heif|mif1|avif)/.test(start.slice(8)) ? 'an image' : 'a video' };
  const binary = binaries.find(([magic]) => start.startsWith(magic));
  if (binary) return { what: binary[1], ...(binary[2] !== undefined && { remedy: binary[2] }) };
  const text = start.replace(/^\xEF\xBB\xBF/, '');
  const [, what, remedy] = texts.find(([beginning]) => beginning.test(text)) ?? [];
  return what === undefined || remedy === undefined ? null : { what, remedy };
}

/** Distinguishes workbooks from other ZIP archives by their first entry. */
function archiveOf(start: string): KnownFile {
  const first = start.slice(30);
  if (/^(\[Content_Types\]|_rels\/|docProps\/|xl\/)/.test(first)) return { what: 'a workbook (.xlsx)' };
  if (first.startsWith('mimetypeapplication/vnd.oasis')) return { what: 'a workbook (.ods)' };
  return { what: 'a ZIP archive', remedy: unpack };
}
