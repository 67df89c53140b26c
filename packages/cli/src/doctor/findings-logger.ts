import { DiskError, type LogFields, type Logger } from '@smalti/core';
import { damageFinding, type Finding, noteFinding } from './finding.ts';

/** Explains a store's warning to a user who has only the store's files. */
export type ExplainWarning = (message: string, fields: LogFields, where: string) => Finding;

/** Returns a logger that turns a store's warnings about recoverable damage into findings. */
export function findingsLogger(folder: string, meaning: ExplainWarning, findings: Finding[]): Logger {
  const record = (message: string, fields: LogFields = {}): void => {
    const { file, offset, error } = fields;
    const path = typeof file === 'string' && !file.startsWith('/') ? `${folder}/${file}` : (file ?? folder);
    const where = offset === undefined ? String(path) : `${String(path)}, byte ${String(offset)}`;
    const isUnread = error instanceof DiskError && error.code !== 'missing';
    findings.push(isUnread ? unreadableFinding(where, error) : meaning(message, fields, where));
  };
  const logger: Logger = { debug() {}, info() {}, warn: record, error: record, with: () => logger };
  return logger;
}

function unreadableFinding(where: string, { code, message }: DiskError): Finding {
  const text = `${where}: cannot be read (${message}). Check the permissions and the device, and run doctor again`;
  return damageFinding(code === 'denied' ? 'STORAGE_ACCESS' : 'STORAGE_FAILED', text);
}

/** Explains the warnings of the log store. */
export const explainLogWarning: ExplainWarning = (message, { tail }, where) => {
  if (tail === 'unsynced') {
    const text =
      'the last write is incomplete, as after a power failure. It was never acknowledged, and the next start discards it';
    return noteFinding('STORAGE_CORRUPT', `${where}: ${text}`);
  }
  if (tail === 'doubtful') {
    const text =
      'the end of the log is corrupt, and may have held acknowledged entries. The next start discards it, and ' +
      'the node fetches the missing entries from its peers before its vote counts again. If no peer is left, ' +
      'smalti recover shows what is lost';
    return damageFinding('STORAGE_CORRUPT', `${where}: ${text}`);
  }
  return damageFinding('STORAGE_CORRUPT', `${where}: ${message}. The next start recreates it`);
};

/**
 * Explains the warnings of the checkpoint store. A missing chunk that a checkpoint needs is reported
 * separately, for each such checkpoint.
 */
export const explainCheckpointWarning: ExplainWarning = (message, { batch, name }, where) => {
  const place = typeof name === 'string' ? `${where}/${name}` : where;
  if (batch !== undefined)
    return noteFinding(
      'STORAGE_CORRUPT',
      `${place}: ${message}. This is harmless unless a checkpoint is reported to have missing chunks`,
    );
  return damageFinding(
    'STORAGE_CORRUPT',
    `${place}: ${message}. The node fetches it from its peers, or takes a new checkpoint`,
  );
};
