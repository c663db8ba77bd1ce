// Word-wraps streamed text, so that the terminal does not break lines inside words.

import { displayWidth } from '@thaw/terminal/display-width.ts';

export interface StreamingWrapper {
  /** Adds the next chunk and returns the text that is ready to print. An incomplete word is buffered. */
  add(piece: string): string;
  /** Flushes the buffer and ends the last line. */
  end(): string;
}

/** Words of this width are printed without buffering, because some languages use no spaces. */
const wordColumnsMax = 24;
const tabColumns = 8;

export function streamingWrapper(columns: number): StreamingWrapper {
  let [column, blanks, word] = [0, '', ''];
  let isLong = false;
  const flushWord = (): string => {
    if (word === '') return '';
    const afterBlanks = [...blanks].reduce(
      (at, blank) => at + (blank === '\t' ? tabColumns - (at % tabColumns) : 1),
      column,
    );
    const width = displayWidth(word);
    const needsLineBreak = column > 0 && afterBlanks + width > columns;
    const shown = (needsLineBreak ? '\n' : blanks) + word;
    [column, blanks, word] = [(needsLineBreak ? 0 : afterBlanks) + width, '', ''];
    return shown;
  };
  const addCharacter = (character: string): string => {
    if (!' \t\n'.includes(character)) {
      word += character;
      isLong ||= displayWidth(word) >= Math.min(wordColumnsMax, columns);
      return isLong ? flushWord() : '';
    }
    const shown = flushWord();
    isLong = false;
    blanks += character;
    if (character !== '\n') return shown;
    [column, blanks] = [0, ''];
    return `${shown}\n`;
  };
  return {
    add: (piece) => Array.from(piece, addCharacter).join(''),
    end: () => (column > 0 || word !== '' ? addCharacter('\n') : ''),
  };
}
