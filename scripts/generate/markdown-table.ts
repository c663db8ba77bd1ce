// Formats a Markdown table.

export type Row = readonly (string | number)[];

export function tableOf(header: readonly string[], rows: readonly Row[]): string {
  const lines = [header, header.map(() => '---'), ...rows].map((cells) => `| ${cells.join(' | ')} |`);
  return `${lines.join('\n')}\n`;
}
