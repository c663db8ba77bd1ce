// Recognizes the names of folders, and the labels, that stand for samples which nobody has labeled yet.

import type { ReaderOptions } from '../sample-format.ts';
import { looseKey } from './file-spellings.ts';

const content = '(data|set|samples?|files?|images?|imgs|photos|pictures|videos?|clips|texts?|pool)?';
const unlabeled = new RegExp(
  `^(train|extra)?((un|non|not|notyet|tobe)(labell?ed|annotated)|(no|to|without)labels?|toannotate|unsup(ervised)?)${content}$`,
);
const doubtful = new RegExp(
  `^(un(sorted|classified|categori[sz]ed|assigned)|to(sort|classify|besorted)|test|val(idation)?)${content}$`,
);

const keyOf = (name: string): string => looseKey(name).replace(/[\s_()-]/g, '');

type KnownClasses = Pick<ReaderOptions, 'modelClasses'>;

/** Whether a name means "no label". It is a class only for a model that has this class. */
export function isUnlabeledName(name: string, { modelClasses }: KnownClasses = {}): boolean {
  return /label|annotat|unsup/i.test(name) && unlabeled.test(keyOf(name)) && !modelClasses?.includes(name);
}

/** Whether a folder's name can be a class, but often holds samples of all classes. */
export function mayBeUnlabeledName(name: string): boolean {
  return doubtful.test(keyOf(name));
}

/** The remedy for samples that are left out because of this name. */
export function unlabeledRemedy(name: string): string {
  return `"${name}" means no label (to make it a class, rename it)`;
}
