// Reads one chat message from the terminal, with line editing. Between messages the terminal leaves raw mode, so that
// Ctrl-C sends a signal and type-ahead is buffered.

import { createInterface } from 'node:readline';
import type { World } from '@thaw/terminal/command/world.ts';
import { setBracketedPaste, writeText } from '@thaw/terminal/write-text.ts';

/** Returns a function that prompts for the next message. It resolves to null when the user ends the chat. */
export function questionReader({ stdin, stderr }: Pick<World, 'stdin' | 'stderr'>): () => Promise<string | null> {
  const history: string[] = [];
  let typedAhead = '';
  return () =>
    new Promise((resolve) => {
      const terminal = stderr.isTTY === true;
      const readline = createInterface({ input: stdin, output: stderr, terminal, history, prompt: '> ' });
      const lines: string[] = [];
      let question: string | null = null;
      let isPasting = false;
      const prompt = (): void => {
        readline.setPrompt(lines.length === 0 ? '> ' : '. ');
        readline.prompt(true);
      };
      const onKey = (_text: unknown, key?: { readonly name?: string }): void => {
        if (key?.name?.startsWith('paste-')) isPasting = key.name === 'paste-start';
      };
      stdin.on('keypress', onKey);
      readline.on('line', (line) => {
        const isContinued = !isPasting && line.endsWith('\\');
        lines.push(isContinued ? line.slice(0, -1) : line);
        if (isPasting || isContinued) return prompt();
        if (lines.join('').trim() === '') {
          lines.length = 0;
          return prompt();
        }
        // Lines that arrive together form one message: they were typed ahead, or pasted without bracketed paste.
        question = lines.join('\n').trim();
        setImmediate(() => readline.close());
      });
      readline.on('SIGINT', () => {
        if (readline.line === '' && lines.length === 0) return readline.close();
        lines.length = 0;
        readline.write(null, { ctrl: true, name: 'e' });
        readline.write(null, { ctrl: true, name: 'u' });
        prompt();
      });
      readline.once('close', () => {
        stdin.off('keypress', onKey);
        typedAhead = readline.line;
        setBracketedPaste(stderr, false);
        if (question === null) writeText(stderr, '\n');
        resolve(question);
      });
      // Enable bracketed paste, so that newlines in pasted text do not submit the message.
      setBracketedPaste(stderr, true);
      prompt();
      if (typedAhead) readline.write(typedAhead);
    });
}
