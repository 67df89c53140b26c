import type { CommandShape, ValueKind } from './command-shape.ts';

export function fishScript(commands: readonly CommandShape[]): string {
  const lines = commands.flatMap(({ name, text, flags, words }) => {
    const within = `complete -c smalti -n '__fish_seen_subcommand_from ${name}'`;
    return [
      `complete -c smalti -n __fish_use_subcommand -a ${name} -d ${quote(text)}`,
      ...flags.map((flag) => {
        const value = flag.value === null ? '' : ` ${formatValue(flag.value)}`;
        return `${within} -l ${flag.name.slice(2)}${value} -d ${quote(flag.text)}`;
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

function formatValue(value: ValueKind): string {
  if (value.kind === 'words') return `-x -a ${quote(value.words.join(' '))}`;
  if (value.kind === 'unknown') return '-x';
  return value.kind === 'file' ? '-r -F' : "-x -a '(__fish_complete_directories)'";
}

function quote(text: string): string {
  return `'${text.replaceAll(/[\\']/g, '\\$&')}'`;
}
