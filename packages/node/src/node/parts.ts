import type { Plugins } from '../plugins/index.ts';
import type { LoadProtocols } from './protocols.ts';

/** What a program supplies to every node that it starts. */
export interface NodeParts {
  /** The program's default plugins. The `plugins` setting overrides them, kind by kind. */
  readonly plugins?: Plugins;
  /** Required if the node opens a Redis or HTTP port. */
  readonly loadProtocols?: LoadProtocols;
}
