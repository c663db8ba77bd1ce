// Earlier versions of the rules for reading and splitting datasets, for resuming runs that those versions started. The
// list is closed: later runs resume from their stored manifest (coordinator/resumed-dataset.ts).

/**
 * The earlier rules versions, newest first. Each row applies to its version and to all lower ones.
 *
 * | Version | Subject              | Difference from the current rules                                              |
 * | ------- | -------------------- | ------------------------------------------------------------------------------ |
 * | 4       | split names          | Only train, val and test are known; files are splits only if all are named so. |
 * | 4       | folders              | A folder of tables is read as class folders, and train.txt as any other text.  |
 * | 4       | tables               | The first line is the header, and the first JSON object defines the columns.   |
 * | 4       | tables               | Files are searched only relative to the table's folder.                        |
 * | 4       | multi-label cells    | A multi-hot vector has the labels 0 and 1; Python tuples and sets are text.    |
 * | 4       | NER and QA records   | Split and group fields, data.columns and is_impossible as a string are ignored. |
 * | 4       | splits               | Exact duplicates are split independently of each other.                        |
 * | 4       | listed files         | Subfolders are not searched, and two listed paths can resolve to one file.     |
 * | 4       | conversations        | Records are read by earlier-conversations.ts, without tools or reasoning.      |
 * | 4       | conversations        | Groups are named by absolute path, and records on one line share an id.        |
 * | 4       | chat templates       | Omitted turns are not refused; Mistral v0.3 rejects system prompts.            |
 * | 4       | chat templates       | The template in tokenizer_config.json overrides chat_template.jinja.           |
 * | 4       | ONNX models          | Every image processor type is read like that of ViT or ConvNext.               |
 * | 4       | ONNX models          | A convolutional classifier and its softmax stay in the backbone.               |
 * | 4       | annotations          | The flags `ignore` (COCO) and `difficult` (LabelMe; "true" in VOC) are unused. |
 * | 4       | annotations          | COCO's bbox_mode, and VOC objects with XML attributes, are not read.           |
 * | 4       | RLE masks            | Counts and sizes are not checked, and Python's b'…' is part of the counts.     |
 * | 4       | YOLO                 | Without kpt_shape, a box with keypoints is a polygon.                          |
 * | 4       | Pascal VOC           | A truncated XML file is read up to its last complete object.                   |
 * | 4       | action segments      | A cell with several labels is one class.                                       |
 * | 4       | BORIS 7              | Times in the later videos of an observation are not shifted.                   |
 * | 4       | BORIS                | A state that continues into the next video is invalid.                         |
 * | 4       | tar shards           | A key ends at the first dot, and captions in .txt files can be labels.         |
 * | 4       | tar shards           | Splits need two or more of train, val and test in the names of the tars.       |
 * | 4       | tar shards           | Folders are classes if data.columns.label matches nothing.                     |
 * | 3       | example:camera-moves | Footage from a moving camera is not stabilized.                                |
 * | 3       | rotated boxes        | CVAT's rotation is ignored; X-AnyLabeling's rotated boxes are skipped.         |
 * | 3       | split files          | Images are matched by file name, without their folders.                        |
 * | 3       | data.yaml            | Only the class names are read.                                                 |
 * | 3       | binary masks         | Gray edge pixels and 16-bit white are classes of their own.                    |
 * | 3       | class folders        | A split folder next to the class folders is a class.                           |
 * | 3       | NER offsets          | Offsets are UTF-16 code units, whichever tool wrote them.                      |
 * | 3       | NER entities         | Entities are read by earlier-entities.ts.                                      |
 * | 3       | NER and QA texts     | Each word is tokenized separately.                                             |
 * | 3       | language modeling    | The EOS token is added only if tokenizer_config.json names it.                 |
 * | 3       | language modeling    | Separators between texts are read literally.                                   |
 * | 3       | BERT                 | A question and its context have the same token type.                           |
 * | 3       | BERT                 | Accents are not stripped, and only ASCII punctuation is recognized.            |
 * | 3       | tables               | Sentence pairs are not recognized.                                             |
 * | 3       | tables               | All rows between two quotation marks are one value.                            |
 * | 3       | tables               | A repeated header is a data row.                                               |
 * | 3       | tables               | The whole file has one encoding.                                               |
 * | 3       | tables               | An array in a JSON cell is read as empty.                                      |
 * | 3       | tables               | An apostrophe that escapes a spreadsheet formula is part of the text.          |
 * | 3       | tables               | File names must include their extension.                                       |
 * | 3       | groups               | Groups come only from a `group` column (ignored for texts) or from file names. |
 * | 3       | splits               | The `split` field of conversations is ignored.                                 |
 * | 3       | splits               | A class with three groups can be absent from a split.                          |
 * | 3       | missing splits       | Each regression target and each label combination is stratified as a class.    |
 * | 3       | missing splits       | Validation videos can move to the training set.                                |
 * | 2       | labels               | Each label is parsed independently, and spreadsheet error values are classes.  |
 * | 2       | tables               | Only the documented column names are recognized.                               |
 * | 2       | groups               | Groups come only from the job file or from time ranges.                        |
 * | 2       | images               | HEIC files are not read.                                                       |
 * | 1       | images               | .jfif and .jpe files in folders are skipped.                                   |
 * | 1       | splits               | Each class is split independently.                                             |
 */
export const earlierRules = [4, 3, 2, 1] as const;
export type EarlierRules = (typeof earlierRules)[number];

/** Whether a run reads its data with rules version `latest` or a lower one. */
export function isReadBy(latest: EarlierRules, dataRules: EarlierRules | undefined): boolean {
  return dataRules !== undefined && dataRules <= latest;
}
