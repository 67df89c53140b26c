import { checked, checks, type Flags, take } from '@smalti/node/internal';

/** The validated settings of `smalti doctor`. */
export interface DoctorSettings {
  /** A data directory, a backup, or a folder of either. */
  readonly path: string;
  readonly json: boolean;
}

/** @throws UsageError. */
export function doctorSettings(path: string, flags: Flags): DoctorSettings {
  return { path: checked('PATH', path, checks.path), json: take(flags, 'json', checks.flag, false) };
}
