// Recognizes files, columns and fields that cannot affect training in any format: ids, timestamps, provenance,
// documentation and code. They appear in the summary of a dataset, but cause no warning.

import { wordsOf } from '../shared/split-names.ts';

/** The last word of a metadata field's name. */
const metadataWords = new Set(
  (
    'id ids idx index uid uuid guid qid hash md5 sha1 sha256 checksum date datetime timestamp created updated ' +
    'modified at url uri link source dataset license licence copyright author annotator version meta metadata'
  ).split(' '),
);
/** Words that give a name a meaning, as in label_id, input_ids, image_url or start_timestamp. */
const meaningfulWords =
  /^(labels?|class|category|target|answer|tags?|input|token|start|begin|end|stop|(image|video|audio)url)$/;
/** A value with this many words is content, whatever its name, such as the "source" of a translation. */
const proseWordsMin = 6;

/** Whether a column or field is metadata, given its name and one of its values. */
export function isMetadataField(name: string, value: unknown): boolean {
  if (isProse(value)) return false;
  // pandas writes its index under these names.
  if (/^(|#|Unnamed: \d+|__index_level_\d+__)$/.test(name)) return /^\d+$/.test(String(value));
  const words = wordsOf(name);
  if ([...words, words.join('')].some((word) => meaningfulWords.test(word))) return false;
  return metadataWords.has(words.at(-1) ?? '') || ['lead time', 'time zone'].includes(words.join(' '));
}

/** Whether a value is a sentence. In scripts without spaces, two characters count as a word. */
export function isProse(value: unknown): boolean {
  if (typeof value !== 'string' || value.length < 2 * proseWordsMin) return false;
  const words = value.slice(0, 500).match(/[\p{sc=Han}\p{sc=Hiragana}\p{sc=Katakana}\p{sc=Thai}]{2}|\p{L}{2}\s/gu);
  return (words?.length ?? 0) >= proseWordsMin - 1;
}

const metadataFiles = [
  /^(readme|licen[cs]e|copying|citation|changelog|contributing|notice|authors)(([.-][a-z.-]+)?\.(md|txt|rst|html|pdf))?$/i,
  /^(thumbs\.db|desktop\.ini|makefile|dockerfile|requirements\.txt|dataset_(infos?|dict)\.json|\w*sums)$/i,
  // Kaggle's template has placeholders as labels.
  /^sample_?submission\.csv$/i,
  /\.(py|pyc|ipynb|sh|bat|toml|cff|bib|log|cache|md5|sha256)$/i,
];

/** Whether a file is documentation, code or a tool's bookkeeping. */
export function isMetadataFile(file: string): boolean {
  const name = file.slice(file.lastIndexOf('/') + 1);
  return metadataFiles.some((pattern) => pattern.test(name));
}
