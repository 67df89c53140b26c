import { brand } from '../errors/brand.ts';
import { SmaltiError } from '../errors/smalti-error.ts';

/** The contracts that a plugin can implement, each with the version that this package supports. */
export const CONTRACTS = /* @__PURE__ */ Object.freeze({
  'state-machine': 1,
  'log-store': 1,
  'snapshot-store': 1,
  transport: 1,
  'state-sync': 1,
  discovery: 1,
  'checkpoint-archive': 1,
  'ticket-validator': 1,
});
export type ContractName = keyof typeof CONTRACTS;

/** Identifies a plugin and the contract it implements. */
export interface PluginDescriptor {
  /** The plugin's package name. */
  readonly name: string;
  /** The plugin's own version, used in messages. */
  readonly version: string;
  /** The contract that the plugin implements, such as `log-store`. */
  readonly contract: ContractName;
  /** The version of the contract that the plugin was written for. */
  readonly contractVersion: number;
}

/** Thrown when a plugin implements the wrong contract or contract version. Its code is `PLUGIN_MISMATCH`. */
export class PluginMismatch extends SmaltiError {
  static {
    brand(PluginMismatch, 'PluginMismatch');
  }

  override readonly name = 'PluginMismatch';
}
