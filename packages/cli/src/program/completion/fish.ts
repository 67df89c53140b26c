import type { CommandShape, Value } from './command-shape.ts';

export function fishScript(commands: readonly CommandShape[]): string {
  const lines = commands.flatMap(({ name, text, flags, words }) => {
    const within = `complete -c smalti -n '__fish_seen_subcommand_from ${name}'`;
    return [
      `complete -c smalti -n __fish_use_subcommand -a ${name} -d ${quoted(text)}`,
      ...flags.map((flag) => {
        const value = flag.value === null ? '' : ` ${formatValue(flag.value)}`;
        return `${within} -l ${flag.name.slice(2)}${value} -d ${quoted(flag.text)}`;
      }),
      ...(words === null || words.kind === 'unknown'
        ? []
        : [`${within} ${formatValue(words).replace(/^-[rx] /, '')}`]),
    ];
  });
  return `# fish completion for smalti. To load it: smalti completion fish | source
complete -c smalti -f
${lines.join('\n')}
`;
}

function formatValue(value: Value): string {
  if (value.kind === 'words') return `-x -a ${quoted(value.words.join(' '))}`;
  if (value.kind === 'unknown') return '-x';
  return value.kind === 'file' ? '-r -F' : "-x -a '(__fish_complete_directories)'";
}

function quoted(text: string): string {
  return `'${text.replaceAll(/[\\']/g, '\\$&')}'`;
}
