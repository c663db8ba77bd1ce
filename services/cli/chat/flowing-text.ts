// Breaks a text that comes in pieces into lines between its words, where a terminal would break it within them.

import { displayWidth } from '../view/display-width.ts';

export interface FlowingText {
  /** Takes the next piece, and returns what can be shown: a word waits until it is whole. */
  add(piece: string): string;
  /** Returns the rest, with which the last line ends. */
  end(): string;
}

/** A word of so many columns is shown as it comes: some languages write no spaces. */
const wordColumnsMax = 24;
const tabColumns = 8;

export function flowingText(columns: number): FlowingText {
  let [column, blanks, word] = [0, '', ''];
  let isLong = false;
  const shownWord = (): string => {
    if (word === '') return '';
    const behind = [...blanks].reduce(
      (at, blank) => at + (blank === '\t' ? tabColumns - (at % tabColumns) : 1),
      column,
    );
    const width = displayWidth(word);
    const isBroken = column > 0 && behind + width > columns;
    const shown = (isBroken ? '\n' : blanks) + word;
    [column, blanks, word] = [(isBroken ? 0 : behind) + width, '', ''];
    return shown;
  };
  const take = (character: string): string => {
    if (!' \t\n'.includes(character)) {
      word += character;
      isLong ||= displayWidth(word) >= Math.min(wordColumnsMax, columns);
      return isLong ? shownWord() : '';
    }
    const shown = shownWord();
    isLong = false;
    blanks += character;
    if (character !== '\n') return shown;
    [column, blanks] = [0, ''];
    return `${shown}\n`;
  };
  return {
    add: (piece) => Array.from(piece, take).join(''),
    end: () => (column > 0 || word !== '' ? take('\n') : ''),
  };
}
