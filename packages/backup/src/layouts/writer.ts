import type { AncestryPort } from '@smalti/core/internal';
import type { ArchiveClient } from '../archive/archive-client.ts';
import { ArchiveUploader, type UploaderOptions } from '../upload/archive-uploader.ts';
import { type LogSource, LogUploader } from '../upload/log-uploader.ts';

export interface ArchiveWriterOptions extends UploaderOptions {
  readonly isRequested: boolean;
  readonly everyMs: number;
  readonly deleteAfterMs?: number;
  readonly previous?: ArchiveWriter | undefined;
}

export class ArchiveWriter {
  readonly minCheckpointIndex: number = 0;
  readonly checkpoints: Pick<ArchiveUploader, keyof ArchiveUploader>;
  readonly log: Pick<LogUploader, keyof LogUploader>;
  readonly status: { layout: 1 | 2 | null; waitsFor: string | null; mayForgetOld: boolean } = {
    layout: 1,
    waitsFor: null,
    mayForgetOld: false,
  };

  constructor(
    client: ArchiveClient,
    source: LogSource,
    _ancestry: AncestryPort,
    options: ArchiveWriterOptions,
  ) {
    this.checkpoints = options.previous?.checkpoints ?? new ArchiveUploader(client, options);
    this.log = new LogUploader(client, source);
  }

  async prepare(_signal: AbortSignal, _mayWait = true): Promise<boolean> {
    return false;
  }
}
