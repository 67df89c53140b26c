export { type ClientTls, certificateOf } from './certificates.ts';
export type { LogLevel } from './checks.ts';
export { type GroupKeys, readKeyFile } from './key-file.ts';
export {
  createMachine,
  type DeclaredMachine,
  declaredMachine,
  markUsed,
  openMachine,
} from './machine-setting.ts';
export { nodeSettings } from './node-settings.ts';
export { passwordsOf } from './passwords.ts';
export { type SettingsOrigin, settingName } from './schema.ts';
export type {
  AllSettings,
  MemberSettings,
  NodeSettings,
  ProcessSettings,
  ServerLimits,
  StartSettings,
  SyncChoice,
  TlsFiles,
} from './settings.ts';
export type { Flags } from './take.ts';
export { oddWordIn, withoutSecrets } from './typing-hints.ts';
export { UsageError } from './usage-error.ts';
