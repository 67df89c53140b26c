import type { GroupId, GroupLog, Index, LogStore, StoreCallback } from '@smalti/core';

/** The whole contents of a log, as JSON. */
export interface LogContent {
  readonly group: string;
  readonly hardState: object;
  readonly base: object;
  readonly last: object;
  readonly terms: readonly object[];
  /** Frames in hex. */
  readonly configurations: readonly string[];
  readonly entries: readonly string[];
}

/** Converts a callback-style call into a promise. */
export function awaitCallback<T>(submit: (done: StoreCallback<T>) => void): Promise<T> {
  return new Promise((resolve, reject) =>
    submit((error, value) => (error === null ? resolve(value) : reject(error))),
  );
}

/** Reads every group's log in a store, and leaves the logs open. */
export async function readLogs(store: LogStore): Promise<readonly [GroupLog, LogContent][]> {
  const read = async (group: GroupId): Promise<[GroupLog, LogContent]> => {
    const log = await awaitCallback<GroupLog>((done) => store.openGroup(group, done));
    const { hardState, base, last, terms, configurations } = log;
    const entries =
      last.index === base.index
        ? []
        : await awaitCallback<typeof configurations>((done) =>
            log.read((base.index + 1) as Index, last.index, Number.MAX_SAFE_INTEGER, done),
          );
    const hex = (all: typeof configurations): string[] =>
      all.map(({ frame }) => Buffer.from(frame).toString('hex'));
    const content = {
      hardState,
      base,
      last,
      terms,
      configurations: hex(configurations),
      entries: hex(entries),
    };
    return [log, { group, ...content }];
  };
  return Promise.all([...store.groups].sort().map(read));
}
