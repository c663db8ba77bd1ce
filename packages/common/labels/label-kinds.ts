// The kinds of labels, and the rules that task-independent code follows for each. Such code reads these rules instead
// of comparing kinds, so a new kind needs only a row here.

export interface LabelRules {
  /** The plural noun in messages. */
  readonly title: string;
  /**
   * What the manifest stores for a sample: a class index, a number, a set of classes, other packed annotations
   * (annotations.ts), or nothing because the sample contains its own target.
   */
  readonly stored: 'class' | 'number' | 'classSet' | 'annotations' | 'nothing';
  /**
   * What the splits balance: each sample's class, all classes that it shows, those only in cross-validation (where every
   * fold must train on every class), or nothing.
   */
  readonly stratified: 'class' | 'classes' | 'classesInFolds' | 'nothing';
  /** The part of an image or video that a label covers, which can be drawn; absent for the whole sample. */
  readonly region?: 'objects' | 'pixels' | 'segments';
  /** The annotation type to read from image datasets. */
  readonly imageAnnotation?: 'boxes' | 'points' | 'outlines' | 'masks';
  /** Set if a prediction can be written as a mask. */
  readonly hasMasks?: true;
  /** How a text becomes token sequences; absent for one truncated sequence per text. */
  readonly textLayout?: 'words' | 'question' | 'conversation' | 'corpus';
  /** Set if the dataset has only samples. */
  readonly isUnlabeled?: true;
}

const objects = { stored: 'annotations', stratified: 'classesInFolds', region: 'objects' } as const;

const labelKinds = {
  classes: { title: 'classes', stored: 'class', stratified: 'class' },
  tags: { title: 'labels', stored: 'classSet', stratified: 'classes' },
  numbers: { title: 'numeric targets', stored: 'number', stratified: 'nothing' },
  boxes: { ...objects, title: 'objects with bounding boxes', imageAnnotation: 'boxes' },
  points: { ...objects, title: 'keypoint annotations', imageAnnotation: 'points' },
  outlines: { ...objects, title: 'instance masks', imageAnnotation: 'outlines', hasMasks: true },
  masks: { ...objects, title: 'masks', region: 'pixels', imageAnnotation: 'masks', hasMasks: true },
  moments: { title: 'action segments', stored: 'annotations', stratified: 'classes', region: 'segments' },
  entities: { title: 'entities', stored: 'annotations', stratified: 'classesInFolds', textLayout: 'words' },
  answers: { title: 'answers', stored: 'annotations', stratified: 'nothing', textLayout: 'question' },
  replies: { title: 'assistant turns', stored: 'nothing', stratified: 'nothing', textLayout: 'conversation' },
  none: { title: 'texts', stored: 'nothing', stratified: 'nothing', textLayout: 'corpus', isUnlabeled: true },
} as const satisfies Readonly<Record<string, LabelRules>>;

export type LabelKind = keyof typeof labelKinds;

export const labelKindNames = Object.keys(labelKinds) as readonly LabelKind[];

export function labelRules(kind: LabelKind = 'classes'): LabelRules {
  return labelKinds[kind];
}

/** Whether a label describes the whole sample instead of its parts. */
export function isSampleLevel(kind: LabelKind): boolean {
  return ['class', 'classSet', 'number'].includes(labelRules(kind).stored);
}
