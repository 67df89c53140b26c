import type { CommandShape, ValueKind } from './command-shape.ts';

/*
 * File names are left to the shell (`default`, `dirnames`), which knows how to quote names with spaces. The
 * bash of macOS has no `compopt`, so on macOS the script offers files wherever nothing else matches.
 */

export function bashScript(commands: readonly CommandShape[]): string {
  return `# bash completion for smalti. To load it: source <(smalti completion bash)
_smalti() {
  local word=\${COMP_WORDS[COMP_CWORD]} before=\${COMP_WORDS[COMP_CWORD - 1]} words=
  COMPREPLY=()
  compopt +o default 2>/dev/null
  # bash splits --data=DIR into three words.
  if [[ $word == = ]]; then word=; elif [[ $before == = ]]; then before=\${COMP_WORDS[COMP_CWORD - 2]}; fi
  if ((COMP_CWORD == 1)); then
    words='${commands.map(({ name }) => name).join(' ')} --help --version'
  else
    case \${COMP_WORDS[1]}:$before in
${flagValueCases(commands)}    esac
  fi
  if [[ -z $words ]]; then
    case \${COMP_WORDS[1]}:$word in
${commands.map(wordsOfCommand).join('')}    esac
  fi
  COMPREPLY=($(compgen -W "$words" -- "$word"))
}
complete -o default -F _smalti smalti
`;
}

/** Returns the `case` branches that complete the values of flags. */
function flagValueCases(commands: readonly CommandShape[]): string {
  const places = new Map<string, string[]>();
  for (const { name: command, flags } of commands) {
    for (const { name, value } of flags) {
      if (value === null) continue;
      const then = formatCompletion(value);
      places.set(then, [...(places.get(then) ?? []), `${command}:${name}`]);
    }
  }
  return [...places].map(([then, patterns]) => `      ${patterns.join(' | ')}) ${then} ;;\n`).join('');
}

function wordsOfCommand({ name, flags, words }: CommandShape): string {
  const all = `words='${flags.map((flag) => flag.name).join(' ')}'`;
  if (words === null || words.kind === 'unknown') return `      ${name}:*) ${all} ;;\n`;
  return `      ${name}:-*) ${all} ;;\n      ${name}:*) ${formatCompletion(words)} ;;\n`;
}

function formatCompletion(value: ValueKind): string {
  if (value.kind === 'words') return `words='${value.words.join(' ')}'`;
  if (value.kind === 'unknown') return 'return';
  return `compopt -o ${value.kind === 'file' ? 'default' : 'dirnames'} 2>/dev/null; return`;
}
