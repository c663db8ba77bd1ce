// The rules by which earlier versions of Thaw read and divided data. A run that was begun with them goes on with them.

/**
 * Numbers of these rules, the newest first.
 * Rules 3 had another `example:camera-moves`, in which footage with a moving camera was not held still.
 * Of pictures, they took boxes that were turned in CVAT as if they were not, and left out those of X-AnyLabeling. Lists
 * of sets named pictures without their folders, and data.yaml told names of classes alone. In masks of black and white,
 * greys along the edges and the white of 16 bits were classes, and so was a folder of a set beside those of the
 * classes. Of texts, they took places of names for units of UTF-16, whatever program had counted them, read names as
 * earlier-entities.ts does, and encoded each word of a text with names or answers by itself. A language model saw the
 * end of a text only where tokenizer_config.json names its token, and marks between texts were read as they stand. BERT
 * read a question and its text as one type, kept accents and knew only the punctuation of ASCII, and no list had two
 * texts that are judged together. In lists they took rows between two quotation marks for one value, a repeated header
 * for a row, and each file for one encoding; lists in JSON cells were empty; an apostrophe before a text like a formula
 * was a part of it; a column called group divided no texts, a field called split no conversations, and a listed name
 * had its extension. They found groups only in a column called group or by names of files, and a class with three
 * groups could miss a set. For a missing set they took each number, and each list of labels, for a class, and could move
 * validation videos into training. Rules 2 read each label by itself and took errors of spreadsheets as classes; they knew only
 * the documented names of columns, grouped only by the job or by stretches, and read no HEIC.
 * Rules 1 also skipped .jfif and .jpe files in folders, as 0.1.0 did, and divided each class by itself.
 */
export const earlierRules = [3, 2, 1] as const;
export type EarlierRules = (typeof earlierRules)[number];

/** Whether a run reads its data by these rules, or by still earlier ones. */
export function isReadBy(latest: EarlierRules, dataRules: EarlierRules | undefined): boolean {
  return dataRules !== undefined && dataRules <= latest;
}
