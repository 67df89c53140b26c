/** The types of the tables in `sections/`: see "Breadth" in this package's README. */
import type * as Library from 'smalti';
import type { ServerName, ServerPlace } from './servers.ts';

/**
 * How often a typical application calls an operation, compared with the others. These weights are a
 * judgement: nobody has counted the calls of real users.
 */
export const WEIGHTS = { constantly: 8, often: 4, sometimes: 2, rarely: 1 } as const;
export type Frequency = keyof typeof WEIGHTS;

/** `self` is the process that makes the calls, and `children` are the programs that it runs to their end. */
export type MeteredProcess = 'self' | 'children' | ServerName;

/** The process of a section gets these facts from its parent. */
export interface SectionPlace {
  /** The root of the checkout to measure. */
  readonly root: string;
  /** A scratch directory. */
  readonly directory: string;
  readonly servers: Readonly<Record<ServerName, ServerPlace>>;
  /** The number of entries in a large collection: 100,000, or fewer in a smoke test. */
  readonly size: number;
}

export interface Environment extends SectionPlace {
  /** The package `smalti` of that checkout. */
  readonly library: typeof Library;
}

/** Runs an operation once. The argument counts the runs. */
export type Step = (run: number) => unknown;

/**
 * Prepares one side of a comparison, and returns its step. `cleanUp` is disposed of after the measurement.
 */
export type Start<Context> = (context: Context, cleanUp: AsyncDisposableStack) => Step | Promise<Step>;

/** The least work that would do the job, or another system that does it. */
export interface Floor<Context> {
  readonly name: string;
  readonly start: Start<Context>;
  /** The processes whose CPU time counts. Default: `self`. */
  readonly meters?: readonly MeteredProcess[];
}

export interface OperationFacts {
  readonly name: string;
  readonly called: Frequency;
  /** The unit of a figure, and the number of such units in one step. Default: one call. */
  readonly per?: readonly [unit: string, count: number];
  readonly floor?: { readonly name: string } | undefined;
}

export interface Operation<Context> extends OperationFacts {
  /** The number of steps in flight. Default: 1. */
  readonly width?: number;
  /** Stores the data that the steps read. Each function runs once, however many operations name it. */
  readonly data?: ((context: Context) => unknown) | undefined;
  readonly start: Start<Context>;
  readonly floor?: Floor<Context> | undefined;
  /** Replaces the meters of the section. */
  readonly meters?: readonly MeteredProcess[];
  /** True if each step starts a new process, so that nothing warms up, and one window is enough. */
  readonly isCold?: boolean;
}

/** The operations of one interface. Each section runs in a new process, with new servers. */
export interface Section<Context> {
  readonly name: string;
  readonly servers: readonly ServerName[];
  /** The processes whose CPU time counts. */
  readonly meters: readonly MeteredProcess[];
  open(environment: Environment): Context | Promise<Context>;
  readonly operations: readonly Operation<Context>[];
}

/** A section whose context is hidden, so that one list can hold them all. */
export type AnySection = <T>(use: <Context>(section: Section<Context>) => T) => T;

export function defineSection<Context>(section: Section<Context>): AnySection {
  return (use) => use(section);
}

/** Names an operation with its width, if that is more than 1. */
export function atOnce(name: string, width: number): { name: string; width: number } {
  return { name: width === 1 ? name : `${name}, ${width} at once`, width };
}
