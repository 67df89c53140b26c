/** The module for `--config` of the ledger as a service. */
import { service } from './ledger.ts';

export default { machine: service };
