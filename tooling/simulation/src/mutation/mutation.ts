import { createHash } from 'node:crypto';
import { globSync } from 'node:fs';
import type { Change } from '../bugs/bug.ts';
import { ROOT, readSource } from '../files.ts';
import { type Edit, type Kind, listEdits } from './edits.ts';

/** The folders to mutate, sampled evenly. */
export const FOLDERS = [
  'packages/raft/src/engine',
  'packages/raft/src/calls',
  'packages/raft/src/group',
  'packages/raft/src/driver',
  'packages/raft/src/peers',
  'packages/raft/src/context',
  'packages/raft/src/async',
  'packages/raft/src/machine',
  'packages/raft/src/checkpoints',
  'packages/raft/src/members',
  'packages/raft/src/catch-up',
  'packages/storage-wal/src',
  'packages/storage-chunks/src',
  'packages/raft/src/client-sessions',
  'packages/raft/src/cutting',
  'packages/core/src/building-blocks/checkpoint',
  'packages/sync-kit/src',
  'packages/log-replay/src',
  'packages/snapshot-sync/src',
  'packages/backup/src',
  'packages/client/src',
  'packages/collections/src/locks',
  'packages/node/src/gateway',
] as const;

/** A small, automatically generated mutation of the product. */
export interface Mutation extends Change {
  /** The id depends only on the source text, so it is stable when the code moves within its file. */
  readonly id: string;
  readonly kind: Kind;
  readonly line: number;
  /** The changed range in the original source. */
  readonly start: number;
  readonly end: number;
}

/** Returns all possible mutations of a source. */
export function listMutations(file: string, source: string): readonly Mutation[] {
  const found = new Map<string, Mutation>();
  for (const edit of listEdits(file, source)) {
    const change = expandToLines(file, source, edit);
    // Two edits can produce the same mutation.
    if (!found.has(change.id)) found.set(change.id, change);
  }
  return [...found.values()];
}

/** Returns all possible mutations of the wanted files under a repository folder. */
export function listMutationsIn(folder: string, isWanted: (file: string) => boolean): readonly Mutation[] {
  return globSync(`${folder}/**/*.ts`, { cwd: ROOT })
    .filter(isWanted)
    .sort()
    .flatMap((file) => listMutations(file, readSource(file)));
}

/**
 * Orders mutations for testing: round-robin over the folders, and within a folder over the kinds of mutation.
 * The order depends on the seed. When mutations are added, the existing ones of each kind keep their relative
 * order.
 */
export function shuffleEvenly(folders: readonly (readonly Mutation[])[], seed: string): Mutation[] {
  const queues = folders.map((changes) => {
    const rank = new Map(changes.map(({ id }) => [id, sha(`${seed} ${id}`)]));
    const byRank = [...changes].sort((a, b) => ((rank.get(a.id) ?? '') < (rank.get(b.id) ?? '') ? -1 : 1));
    const seen = new Map<Kind, number>();
    const rounds = byRank.map((change) => {
      const round = seen.get(change.kind) ?? 0;
      seen.set(change.kind, round + 1);
      return { change, round };
    });
    return rounds.sort((a, b) => a.round - b.round).map(({ change }) => change);
  });
  const longest = Math.max(0, ...queues.map(({ length }) => length));
  return Array.from({ length: longest }, (_, i) => queues.flatMap((queue) => queue[i] ?? [])).flat();
}

/** Expands the edit to whole lines, as many as are needed to locate it by its text. */
function expandToLines(file: string, source: string, { kind, start, end, text }: Edit): Mutation {
  let from = source.lastIndexOf('\n', start - 1) + 1;
  let to = endOfLine(source, end);
  while (source.indexOf(source.slice(from, to)) !== source.lastIndexOf(source.slice(from, to))) {
    if (from > 0) from = source.lastIndexOf('\n', from - 2) + 1;
    if (source.indexOf(source.slice(from, to)) === source.lastIndexOf(source.slice(from, to))) break;
    to = endOfLine(source, Math.min(to + 1, source.length));
  }
  const find = source.slice(from, to);
  const replace = source.slice(from, start) + text + source.slice(end, to);
  const id = `${idPrefix(file)}-${sha([file, find, replace].join('\0')).slice(0, 8)}`;
  return { id, kind, file, find, replace, start, end, line: source.slice(0, start).split('\n').length };
}

/** Returns the prefix of the ids of a file's mutations. */
export function idPrefix(file: string): string {
  return file.slice(file.lastIndexOf('/') + 1, -'.ts'.length);
}

function endOfLine(source: string, at: number): number {
  const end = source.indexOf('\n', at);
  return end === -1 ? source.length : end;
}

function sha(text: string): string {
  return createHash('sha256').update(text).digest('hex');
}
