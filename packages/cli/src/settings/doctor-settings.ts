import { checked, checks, type Flags, readFlag } from '@smalti/node/internal';
import { type NodeConfig, pickNodeConfig } from './config-module.ts';

/** The validated settings of `smalti doctor`. */
export interface DoctorSettings extends NodeConfig {
  /** A data directory, a backup, or a folder of either. */
  readonly path: string;
  readonly json: boolean;
}

/** @throws UsageError. */
export function doctorSettings(path: string, flags: Flags): DoctorSettings {
  return {
    ...pickNodeConfig(flags),
    path: checked('PATH', path, checks.path),
    json: readFlag(flags, 'json', checks.flag, false),
  };
}
