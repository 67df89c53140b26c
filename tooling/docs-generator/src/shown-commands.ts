/** Checks the `smalti` commands that documents show in code blocks. */
import type { CommandDescription } from '@smalti/server/internal/reference';

const SHELL_BLOCK_PATTERN = /^( *)```sh\n([\s\S]*?)^\1```/gm;
const COMMAND_PATTERN = /^(?:npx )?(?:pnpm@12 -s )?smalti ([a-z]+(?:-[a-z]+)*)\b(.*)$/;

/** Lists the commands and flags in a text that do not exist. */
export function wrongCommands(text: string, known: readonly CommandDescription[]): readonly string[] {
  return [...text.matchAll(SHELL_BLOCK_PATTERN)].flatMap(([, , block = '']) =>
    block
      .replaceAll(/ *\\\n */g, ' ')
      .split('\n')
      .flatMap((line) => checkCommand(line.trim().replace(/ +#.*$/, ''), known)),
  );
}

function checkCommand(line: string, known: readonly CommandDescription[]): readonly string[] {
  const [, name, rest = ''] = COMMAND_PATTERN.exec(line) ?? [];
  if (name === undefined) return [];
  const command = known.find((each) => each.name === name);
  if (command === undefined) return [`${line}: command ${name} not found`];
  const flags = new Set(command.flags.map(({ flag }) => flag.split(' ')[0]));
  return [...rest.matchAll(/ (--[a-z-]+)/g)].flatMap(([, flag = '']) =>
    flags.has(flag) ? [] : [`${line}: ${name} has no ${flag}`],
  );
}
