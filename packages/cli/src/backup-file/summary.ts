import type { VerifiedBackup } from '@smalti/backup';

/** The machine-readable summary of a backup. */
export interface BackupSummary {
  readonly file: string;
  /** The size of the file, or of the checkpoint in an archive. */
  readonly bytes: number;
  readonly parts: number;
  readonly cluster: string;
  readonly group: string;
  readonly index: number;
  readonly term: number;
  /** Group time of the state, in milliseconds; calendar time if `checkpoint` is present. */
  readonly time: number;
  readonly machine: { readonly signature: string; readonly version: number };
  /** The checkpoint's format. A partly converted checkpoint has format 2. */
  readonly checkpointFormat: number;
  /** The number of items and bytes in each section of the state. */
  readonly sections: Readonly<Record<string, { readonly items: number; readonly bytes: number }>>;
  /**
   * Present if `--to` has selected the state. `index`, `term`, `time` and `machine` then describe that state,
   * whereas `bytes`, `parts` and `sections` belong to this checkpoint, from which the log leads there.
   */
  readonly checkpoint?: { readonly index: number; readonly term: number; readonly time: number };
  /**
   * The last archived entry that was read after the checkpoint, its calendar time, and the size of those
   * entries in the archive.
   */
  readonly log?: { readonly index: number; readonly time: number; readonly bytes: number };
  /** Present if `backup` had to use an older checkpoint, which may lack acknowledged writes. */
  readonly stale?: boolean;
  /** The age of a stale backup. */
  readonly ageMs?: number;
}

export function summarizeBackup(
  file: string,
  { root, parts, bytes }: Pick<VerifiedBackup, 'root' | 'parts' | 'bytes'>,
): BackupSummary {
  const { cluster, group, anchor, time, machine } = root;
  const sections = root.sections.map(({ name, items, bytes: all }) => [name, { items, bytes: all }] as const);
  return {
    file,
    bytes,
    parts,
    cluster,
    group,
    index: anchor.index,
    term: anchor.term,
    time,
    machine,
    checkpointFormat: root.format.version,
    sections: Object.fromEntries(sections),
  };
}

/** Formats the summary of a backup for display. */
export function showSummary(summary: BackupSummary): string {
  const { bytes, parts, cluster, group, index, term, time, machine, sections, checkpoint, log } = summary;
  const items = Object.entries(sections).map(([name, section]) => `${section.items} of ${name}`);
  return [
    ['cluster', cluster],
    ['group', group],
    ['index', `${index}, term ${term}`],
    ['time', new Date(time).toISOString()],
    ['machine', `${machine.signature}, version ${machine.version}`],
    ['format', `checkpoint format ${summary.checkpointFormat}`],
    ...(checkpoint === undefined || checkpoint.index === index
      ? [
          ['items', items.join(', ')],
          ['file', `${bytes} bytes, ${parts} chunks`],
        ]
      : [['from', `the checkpoint at index ${checkpoint.index}, ${bytes} bytes, ${parts} chunks`]]),
    ...(log
      ? [['log', `up to index ${log.index} at ${new Date(log.time).toISOString()}, ${log.bytes} bytes`]]
      : []),
  ]
    .map(([name = '', value = '']) => `  ${name.padEnd(8)}${value.replaceAll(/[^ -~]/g, '?')}\n`)
    .join('');
}
