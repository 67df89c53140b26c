/** Formats a table. Cells are Markdown, and characters that would end a cell are escaped. */
export function table(head: readonly string[], rows: readonly (readonly string[])[]): string {
  const line = (cells: readonly string[]): string =>
    `| ${cells.map((cell) => cell.replaceAll(/(?<!\\)\|/g, '\\|').replaceAll('\n', ' ')).join(' | ')} |`;
  return [line(head), line(head.map(() => '---')), ...rows.map(line)].join('\n');
}

export function code(text: string): string {
  return `\`${text}\``;
}

/** Escapes placeholders in angle brackets, so that they are not read as HTML. */
export function escapeTags(text: string): string {
  return text.replaceAll(/<([a-z:]+)>/g, '&lt;$1&gt;');
}
