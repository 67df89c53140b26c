import { join } from 'node:path';
import { makeScratch } from '../scratch.ts';
import { Child } from './child.ts';

/** Where Debian installs the sources of Go libraries. */
const GO_PATH = '/usr/share/gocode';
export const RAFT_SOURCES = join(GO_PATH, 'src/github.com/hashicorp/raft-boltdb');

let cachedBuild: Promise<string> | null = null;

/** Builds the program once from installed sources, without downloading anything. Returns its path. */
export function buildHashicorpRaft(): Promise<string> {
  cachedBuild ??= build();
  return cachedBuild;
}

async function build(): Promise<string> {
  const program = join(makeScratch(), 'hashicorp-raft');
  const source = join(import.meta.dirname, 'hashicorp-raft/main.go');
  const compiler = new Child('go', ['build', '-o', program, source], { GO111MODULE: 'off', GOPATH: GO_PATH });
  await compiler.ended;
  if (compiler.outputTail !== '') throw new Error(`go build: ${compiler.outputTail}`);
  return program;
}
