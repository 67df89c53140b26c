/** The command as one can type it into a shell. */
export function showCommand(command: readonly string[]): string {
  const quoted = (word: string): string => `'${word.replaceAll("'", "'\\''")}'`;
  return command.map((word) => (/^[\w./:=,@-]+$/.test(word) ? word : quoted(word))).join(' ');
}
