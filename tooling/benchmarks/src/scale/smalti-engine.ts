import { join } from 'node:path';
import { until } from '@smalti/config/until';
import type { MachineDefinition, Snapshot } from 'smalti';
import type { Document, Documents } from './documents.ts';
import { type OpenEngine, WAIT_TIMEOUT_MS } from './engine.ts';
import { type Call, OPERATIONS, runCall, type Tables } from './operations.ts';

const ARCHIVE_POLL_MS = 200;

/**
 * Returns a machine whose snapshot has all documents. One checkpoint stores them several times faster than
 * commands would.
 */
function withGeneratedSnapshot<Commands, Queries>(
  machine: MachineDefinition<Commands, Queries>,
  documents: Documents,
): MachineDefinition<Commands, Queries> {
  const createSnapshot = (): Snapshot => ({
    length: documents.indexedCount + documents.count,
    items: (from, to) => Array.from({ length: to - from }, (_, i) => documents.snapshotItem(from + i)),
    append() {},
    release() {},
  });
  return Object.assign(() => Object.assign(machine(), { createSnapshot }), machine);
}

/** Loads the code of a built checkout, and returns a function that opens a paged member with it. */
export async function loadSmalti(root: string): Promise<OpenEngine> {
  const { defineMachine, mapOf, openSmalti } = (await import(
    join(root, 'packages/smalti/dist/index.js')
  )) as typeof import('smalti');
  const machine = defineMachine({
    name: 'bench/documents',
    state: { documents: mapOf<Document>(), byOwner: mapOf<number>(), jobs: mapOf<string>() },
    commands: { write: (tables, call: Call) => runCall(tables, call) },
    // Only operations that do not write are sent as queries.
    queries: { read: (tables, call: Call) => runCall(tables as unknown as Tables, call) },
  });

  return async ({ directory, seeds, member: options }, documents) => {
    const warnings: string[] = [];
    let archivedIndex = 0;
    const info = (text: string, fields?: { index?: number }): void => {
      if (text === 'archived a checkpoint') archivedIndex = fields?.index ?? 0;
    };
    // Only the log shows a stall before the member has opened.
    const warn = (text: string): void => {
      if (/\bstalled\b|archived log has a gap/.test(text)) warnings.push(`${options.id} logged: ${text}`);
      process.stderr.write(`${text}\n`);
    };
    const { group, commands, queries } = await openSmalti({
      ...options,
      machine: seeds ? withGeneratedSnapshot(machine, documents) : machine,
      data: directory,
      key: 'k'.repeat(64),
      paging: true,
      logger: { info, warn, error: warn },
    });
    const recordStalls = async (): Promise<void> => {
      for await (const event of group.events())
        if (event.type === 'stall' && event.stalled) warnings.push(`${event.member} was reported as stalled`);
    };
    void recordStalls();

    const callOptions = { timeoutMs: WAIT_TIMEOUT_MS };
    return {
      call: (call) => (OPERATIONS[call[0]].writes ? commands.write : queries.read)(call, callOptions),
      async checkpoint() {
        const { marker } = await group.checkpoints.take();
        const isArchived = () => options.archive === undefined || archivedIndex >= marker.index;
        await until('the checkpoint is archived', isArchived, WAIT_TIMEOUT_MS, ARCHIVE_POLL_MS);
      },
      status() {
        const { bonds, applied, checkpoints } = group.status();
        return {
          peers: bonds.length,
          applied: applied.index,
          pruned: checkpoints?.pruned ?? 0,
          root: checkpoints?.kept.findLast(({ agreed }) => agreed)?.root,
          chunkReads: checkpoints?.paging?.coldReads ?? 0,
          warnings: warnings.splice(0),
        };
      },
    };
  };
}
