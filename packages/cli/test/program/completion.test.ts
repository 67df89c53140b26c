import { execFileSync } from 'node:child_process';
import { THOROUGH } from '@smalti/config/thorough';
import { checks } from '@smalti/node/internal';
import { describe, expect, it } from 'vitest';
import { CHOICES } from '../../src/program/completion/command-shape.ts';
import { type Actions, runProgram } from '../../src/program/program.ts';

const NO_ACTIONS = new Proxy({} as Actions, { get: () => async () => 0 });

async function scriptFor(shell: string) {
  const reported = { out: '', error: '' };
  const output = {
    out: (text: string) => (reported.out += text),
    error: (text: string) => (reported.error += text),
  };
  return { code: await runProgram(['completion', shell], NO_ACTIONS, output), ...reported };
}

/**
 * Returns bash's completions for a command line. `words` must be split the way bash splits a line. `files` or
 * `directories` means that bash completes paths.
 */
async function completions(...words: string[]): Promise<string[]> {
  const { out } = await scriptFor('bash');
  const program = `${out}
    compopt() { [[ $1 == +o ]] || printf '%s\\n' "$2"; }
    COMP_WORDS=("$@") COMP_CWORD=$(($# - 1))
    _smalti
    printf '%s\\n' "\${COMPREPLY[@]}"`;
  const text = execFileSync('bash', ['-c', program, 'bash', 'smalti', ...words], { encoding: 'utf8' });
  const names: Record<string, string> = { default: 'files', dirnames: 'directories' };
  return text
    .split('\n')
    .filter((word) => word !== '')
    .map((word) => names[word] ?? word);
}

describe('smalti completion', () => {
  it('completes commands and flags in bash', async () => {
    expect((await completions('st')).sort()).toEqual(['start', 'status']);
    expect(await completions('')).toEqual(
      expect.arrayContaining(['node', 'backup', 'doctor', 'bench', '--version']),
    );
    expect(await completions('node', '--tls-c')).toEqual(['--tls-cert-file']);
    expect(await completions('status', '--j')).toEqual(['--json']);
    expect(await completions('verify', '--force')).toEqual([]);
  });

  it.runIf(THOROUGH)('completes the value of a flag, also after =', async () => {
    expect(await completions('node', '--log-level', 'de')).toEqual(['debug']);
    expect(await completions('node', '--log-level', '=')).toEqual([
      'debug',
      'info',
      'warn',
      'error',
      'silent',
    ]);
    expect(await completions('node', '--log-level', '=', 'w')).toEqual(['warn']);
    expect(await completions('node', '--key-file', '')).toEqual(['files']);
    expect(await completions('start', '--data', '/t')).toEqual(['directories']);
    expect(await completions('node', '--id', '')).toEqual([]);
  });

  it.runIf(THOROUGH)('completes files and folders only where a command expects one', async () => {
    expect(await completions('verify', '')).toEqual(['files']);
    expect(await completions('doctor', 'a')).toEqual(['files']);
    expect(await completions('recover', '')).toEqual(['directories']);
    expect(await completions('completion', 'z')).toEqual(['zsh']);
    expect(await completions('nonsense', '')).toEqual([]);
  });

  it('offers the words that the program accepts', () => {
    for (const word of CHOICES['log-level'] ?? []) expect(checks.logLevel(word)).toBe(word);
    for (const word of CHOICES.preference ?? []) expect(checks.preference(word)).toBe(word);
  });

  it('prints scripts for zsh and fish, and lists the supported shells', async () => {
    expect((await scriptFor('zsh')).out).toMatch(/^#compdef smalti\n/);
    expect((await scriptFor('zsh')).out).toContain(
      "'--data=[the data directory. It is created if it is missing, and no other process may use it]:directory:_files -/'",
    );
    expect((await scriptFor('fish')).out).toContain(
      "complete -c smalti -n '__fish_seen_subcommand_from verify' -F\n",
    );
    const { code, error } = await scriptFor('tcsh');
    expect(code).toBe(2);
    expect(error).toBe('smalti: BAD_OPTION SHELL "tcsh": must be one of bash, zsh, fish\n');
  });
});
