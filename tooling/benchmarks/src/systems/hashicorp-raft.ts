import { join } from 'node:path';
import { makeScratch } from '../scratch.ts';
import { Child } from './child.ts';
import { type PeerRelease, unpackedPath } from './peer-releases.ts';

const builtPrograms = new Map<PeerRelease, string>();

/**
 * Builds the program once, with the compiler and the sources of the release's Debian suite. Returns its path.
 */
export async function buildHashicorpRaft(release: PeerRelease): Promise<string> {
  const built = builtPrograms.get(release);
  if (built !== undefined) return built;
  const program = join(makeScratch(), 'hashicorp-raft');
  const source = join(import.meta.dirname, 'hashicorp-raft/main.go');
  const compiler = new Child(unpackedPath(release, 'usr/bin/go'), ['build', '-o', program, source], {
    CGO_ENABLED: '0',
    GO111MODULE: 'off',
    GOPATH: unpackedPath(release, 'usr/share/gocode'),
    GOROOT: unpackedPath(release, 'usr/lib/go'),
  });
  await compiler.ended;
  if (compiler.outputTail !== '') throw new Error(`go build: ${compiler.outputTail}`);
  builtPrograms.set(release, program);
  return program;
}
