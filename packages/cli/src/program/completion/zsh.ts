import type { CommandShape, FlagShape, ValueKind } from './command-shape.ts';

export function zshScript(commands: readonly CommandShape[]): string {
  const described = commands.map(({ name, text }) => `        ${quote(`${name}:${text}`)}\n`);
  return `#compdef smalti
# zsh completion for smalti. To load it, after compinit: source <(smalti completion zsh)
_smalti() {
  local context state state_descr line
  local -A opt_args
  _arguments -C '(- *)--help[show help]' '(- *)--version[show the version]' '1: :->command' '*:: :->rest'
  case $state in
    command)
      local -a commands
      commands=(
${described.join('')}      )
      _describe -t commands command commands
      ;;
    rest)
      case $words[1] in
${commands.map(formatSpecs).join('')}      esac
      ;;
  esac
}
if [[ $funcstack[1] == _smalti ]]; then _smalti "$@"; else compdef _smalti smalti; fi
`;
}

function formatSpecs({ name, flags, words }: CommandShape): string {
  const specs = flags.map(formatSpec);
  if (words !== null) specs.push(quote(`*:${formatAction(words)}`));
  return `        ${name})\n          _arguments \\\n            ${specs.join(' \\\n            ')}\n          ;;\n`;
}

function formatSpec({ name, text, value }: FlagShape): string {
  const explained = `[${text.replaceAll(/[\\[\]:]/g, '\\$&')}]`;
  return quote(value === null ? `${name}${explained}` : `${name}=${explained}:${formatAction(value)}`);
}

/** Returns zsh's `message:action` pair, which names a value and says how to complete it. */
function formatAction(value: ValueKind): string {
  if (value.kind === 'words') return `word:(${value.words.join(' ')})`;
  if (value.kind === 'unknown') return ' : ';
  return value.kind === 'file' ? 'file:_files' : 'directory:_files -/';
}

function quote(text: string): string {
  return `'${text.replaceAll("'", "'\\''")}'`;
}
