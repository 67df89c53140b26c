/** Formats a command for the user's shell: sh, or cmd.exe on Windows, which knows only double quotes. */
export function showCommand(command: readonly string[]): string {
  return command.map(process.platform === 'win32' ? quoteForCmd : quoteForSh).join(' ');
}

function quoteForSh(word: string): string {
  return /^[\w./:=,@-]+$/.test(word) ? word : `'${word.replaceAll("'", "'\\''")}'`;
}

function quoteForCmd(word: string): string {
  if (/^[\w./\\:=-]+$/.test(word)) return word;
  // Backslashes before a quote escape the quote unless they are doubled.
  return `"${word.replace(/(\\+)(?="|$)/g, '$1$1').replaceAll('"', '""')}"`;
}
