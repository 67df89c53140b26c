import type { LoneProgram } from './lone-program.ts';

/** One thing that a program does with a part of the product by itself. */
export interface Errand {
  readonly name: string;
  /** How often it is drawn, compared with others. Default 1. */
  readonly weight?: number;
  /** @throws Error if the part does not keep its word. */
  readonly run: (program: LoneProgram) => void | Promise<void>;
}
