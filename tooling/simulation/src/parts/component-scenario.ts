import type { StandaloneProgram } from './standalone-program.ts';

/** A scenario in which a program uses one product component on its own. */
export interface ComponentScenario {
  readonly name: string;
  /** The sampling weight relative to other scenarios. Default 1. */
  readonly weight?: number;
  /** @throws Error if the component violates its contract. */
  readonly run: (program: StandaloneProgram) => void | Promise<void>;
}
