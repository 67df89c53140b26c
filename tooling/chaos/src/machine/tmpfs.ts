import { spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, readFileSync, rmSync, statfsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

const activeMounts = new Set<Tmpfs>();
process.once('exit', () => {
  for (const each of activeMounts) each[Symbol.dispose]();
});

/** The prefix of a mount's source name, which is followed by the pid. */
const MOUNT_SOURCE_PREFIX = 'smalti-chaos-';
const FILLER_FILE = 'ballast';
const FILLER_CHUNK = Buffer.alloc(1024 * 1024, 0x62);

/** Mounts a tmpfs on one directory, so that it can be filled. */
export class Tmpfs implements Disposable {
  readonly path: string;
  readonly #sizeBytes: number;

  /** @throws Error if this machine cannot mount one. */
  constructor(path: string, bytes: number) {
    this.path = path;
    this.#sizeBytes = bytes;
    removeOrphans();
    mkdirSync(path, { recursive: true, mode: 0o700 });
    runCommand(
      'mount',
      '-t',
      'tmpfs',
      '-o',
      `size=${bytes},mode=0700`,
      `${MOUNT_SOURCE_PREFIX}${process.pid}`,
      path,
    );
    activeMounts.add(this);
  }

  /** Uses up all free space. Already allocated space remains writable. */
  fill(): void {
    const { blocks, bfree, frsize, bsize } = statfsSync(this.path);
    const blockBytes = frsize || bsize;
    // Shrink the file system to its used size, so that the filler file needs almost no memory.
    this.#resize((blocks - bfree) * blockBytes + FILLER_CHUNK.length);
    for (const piece of [FILLER_CHUNK, FILLER_CHUNK.subarray(0, blockBytes)]) {
      for (;;) {
        try {
          writeFileSync(join(this.path, FILLER_FILE), piece, { flag: 'a' });
        } catch (error) {
          if ((error as NodeJS.ErrnoException).code !== 'ENOSPC') throw error;
          break;
        }
      }
    }
  }

  /** Frees the space again. */
  free(): void {
    rmSync(join(this.path, FILLER_FILE), { force: true });
    this.#resize(this.#sizeBytes);
  }

  [Symbol.dispose](): void {
    if (!activeMounts.delete(this)) return;
    spawnSync('umount', ['-l', this.path], { stdio: 'ignore' });
  }

  #resize(bytes: number): void {
    runCommand('mount', '-o', `remount,size=${bytes}`, this.path);
  }
}

/** Unmounts the tmpfs mounts left behind by processes that could not clean up. */
function removeOrphans(): void {
  for (const line of readFileSync('/proc/mounts', 'utf8').split('\n')) {
    const [source = '', path = ''] = line.split(' ');
    const pid = source.startsWith(MOUNT_SOURCE_PREFIX) ? source.slice(MOUNT_SOURCE_PREFIX.length) : null;
    if (pid !== null && !existsSync(`/proc/${pid}`)) spawnSync('umount', ['-l', path], { stdio: 'ignore' });
  }
}

function runCommand(command: string, ...args: string[]): void {
  const { status, stderr, error } = spawnSync(command, args, { encoding: 'utf8' });
  if (status !== 0) throw new Error(`${command} ${args.join(' ')}: ${error?.message ?? stderr.trim()}`);
}
