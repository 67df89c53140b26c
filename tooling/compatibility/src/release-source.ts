import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Release } from './released.ts';

/** Checks out the release's commit beside this clone, builds it, and removes it when `use` has finished. */
export async function withReleaseSource(
  release: Release,
  use: (source: string) => Promise<void>,
): Promise<void> {
  const scratch = mkdtempSync(join(tmpdir(), 'smalti-release-'));
  const source = join(scratch, 'source');
  const git = (...args: string[]) =>
    execFileSync('git', args, { stdio: 'inherit', cwd: import.meta.dirname });
  try {
    git('worktree', 'add', '--detach', source, release.commit);
    build(source);
    await use(source);
  } finally {
    rmSync(scratch, { recursive: true });
    git('worktree', 'prune');
  }
}

function build(source: string): void {
  // Bypass the build cache.
  const env = { ...process.env, TURBO_FORCE: 'true' };
  const pnpm = (...args: string[]) =>
    execFileSync('npx', ['-y', 'pnpm@12', ...args], { cwd: source, env, stdio: 'inherit' });
  pnpm('install', '--frozen-lockfile');
  pnpm('build');
}
