/*
 * Node.js can keep the compiled code of modules in a directory, which saves compiling them at each start. It
 * runs that code unchecked, so nobody but the process's user and root may be able to change the directory.
 */
import { lstatSync, mkdirSync, realpathSync } from 'node:fs';
import nodeModule from 'node:module';
import { dirname, isAbsolute, join } from 'node:path';

const ROOT_USER = 0;
const PRIVATE_DIRECTORY = 0o700;
const WRITABLE_BY_OTHERS = 0o022;
/** In a directory with this bit, such as `/tmp`, other users cannot rename or remove an entry. */
const STICKY = 0o1000;

/** Matches the name of a config file that is a module. */
export const MODULE_FILE_PATTERN = /\.[cm]?[jt]s$/;

type Environment = Readonly<Record<string, string | undefined>>;

/** Turns the compile cache on for the modules that load from now on, if the host has a safe place for it. */
export function enableCompileCache(): void {
  // Bun and Deno have caches of their own.
  const { bun, deno } = process.versions;
  if (bun !== undefined || deno !== undefined || process.permission !== undefined) return;
  // The cache would keep a copy of any secret in a config module.
  const settings = [...process.argv.slice(2), process.env.SMALTI_CONFIG ?? ''];
  if (settings.some((text) => MODULE_FILE_PATTERN.test(text))) return;
  // Windows has no user id by which to check the directory.
  const user = process.geteuid?.();
  const directory = user === undefined ? null : prepareCacheDirectory(process.env, user);
  if (directory !== null) nodeModule.enableCompileCache(directory);
}

/**
 * Creates or checks the cache's directory, and returns its real path. Returns null if the environment
 * configures the cache itself, or if the directory is unsafe or cannot be made.
 */
export function prepareCacheDirectory(environment: Environment, user: number): string | null {
  const { NODE_COMPILE_CACHE, NODE_DISABLE_COMPILE_CACHE, XDG_CACHE_HOME, HOME } = environment;
  if (NODE_COMPILE_CACHE || NODE_DISABLE_COMPILE_CACHE !== undefined) return null;
  const base = XDG_CACHE_HOME || join(HOME ?? '', '.cache');
  if (!isAbsolute(base)) return null;
  try {
    // The base must exist already, because a service's home may be its data directory.
    const parent = realpathSync(base);
    if (!isSafePath(parent, user)) return null;
    const directory = join(parent, 'smalti');
    mkdirSync(directory, { recursive: true, mode: PRIVATE_DIRECTORY });
    return isPrivateDirectory(directory, user) ? directory : null;
  } catch {
    return null;
  }
}

/** Returns true if no other user can replace the directory at a real path, or the user's entries in it. */
function isSafePath(path: string, user: number): boolean {
  const { uid, mode } = lstatSync(path);
  if (uid !== user && uid !== ROOT_USER) return false;
  if ((mode & WRITABLE_BY_OTHERS) !== 0 && (mode & STICKY) === 0) return false;
  return dirname(path) === path || isSafePath(dirname(path), user);
}

/**
 * Other users must not even enter the directory, because Node.js creates a folder in it with the permissions
 * of the umask.
 */
function isPrivateDirectory(path: string, user: number): boolean {
  const stats = lstatSync(path);
  return stats.isDirectory() && stats.uid === user && (stats.mode & 0o777) === PRIVATE_DIRECTORY;
}
