import type { DiskFile } from '@smalti/core';
import type { StandaloneProgram } from './standalone-program.ts';

/** Modifies files while no process has them open, as other programs, operators and bad disks do. */

/** Writes bytes at an offset, creating the file if needed and keeping the surrounding data. */
export function overwrite(
  { node, sim }: StandaloneProgram,
  path: string,
  offset: number,
  bytes: Uint8Array,
): void {
  const mode = node.disk.paths().includes(path) ? 'existing' : 'create';
  const file = sim.call<DiskFile>((done) => node.disk.open(path, mode, done));
  sim.call<void>((done) => file.writeAndSync(offset, bytes, done));
  sim.call<void>((done) => file.close(done));
  sim.call<void>((done) => node.disk.syncDirectory('', done));
}

/** Replaces the file's contents. */
export function replace(program: StandaloneProgram, path: string, bytes: Uint8Array): void {
  if (program.node.disk.paths().includes(path)) program.node.disk.remove(path);
  overwrite(program, path, 0, bytes);
}

/** Truncates the file to this length. */
export function shorten({ node, sim }: StandaloneProgram, path: string, length: number): void {
  const file = sim.call<DiskFile>((done) => node.disk.open(path, 'existing', done));
  sim.call<void>((done) => file.truncate(length, done));
  sim.call<void>((done) => file.sync(done));
  sim.call<void>((done) => file.close(done));
}
