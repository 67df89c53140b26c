import { EventList } from './event-list.ts';
import { NumberSet } from './number-set.ts';
import { isOpen, type Operation, returnTimeOf } from './operation.ts';
import { SearchMemory } from './search-memory.ts';
import type { SequentialModel } from './sequential-model.ts';

/** The furthest point that a search reached. */
export interface Progress<State, Input, Output> {
  /** The linearized operations, in order. */
  readonly placed: readonly Operation<Input, Output>[];
  /** The model's state after the `placed` operations. */
  readonly state: State;
  /** The operation that must be linearized before any later one, but that the model rejects in this state. */
  readonly stuck: Operation<Input, Output>;
  /** The unplaced operations that could have come before `stuck`, with open operations last. */
  readonly pending: readonly Operation<Input, Output>[];
}

/** The result of a search, and the number of steps it took. */
export type SearchResult<State, Input, Output> =
  | { readonly found: 'order' | 'out of steps'; readonly steps: number }
  | { readonly found: 'no order'; readonly steps: number; readonly progress: Progress<State, Input, Output> };

/**
 * The candidates for the next operation. A completed operation is given by its number, and an open one by the
 * bitwise complement of its number.
 */
interface Choices {
  readonly list: readonly number[];
  /** The number of candidates tried so far. */
  tried: number;
}

/** A decision of the search, with the data needed to undo it. */
interface Placement<State> {
  /** The state before the decision. */
  readonly state: State;
  /** The chosen operation, encoded as in {@link Choices}. */
  readonly choice: number;
  /** The candidates at this point, or undefined if no alternative could be better. */
  readonly among: Choices | undefined;
}

/**
 * Searches for an order of operations that is consistent with real time and with a model, using the algorithm
 * of Wing and Gong with Lowe's memoization. It places one candidate at a time until all completed operations
 * are placed, and backtracks at dead ends.
 *
 * Open operations need not be placed. Four pruning rules, none of which loses a valid order, keep the search
 * cheap even with dozens of open operations:
 * - Using more open operations is never better than using a subset of them.
 * - Equivalent open operations are used in call order.
 * - An open operation is used as late as possible, and not at all if the next operation gives the same state
 *   without it.
 * - The model may declare that no later operation can need a given open operation.
 *
 * In addition, a read-only operation is placed as soon as it fits.
 */
export class OrderSearch<State extends NonNullable<unknown>, Input, Output> {
  readonly #model: SequentialModel<State, Input, Output>;
  readonly #maxSteps: number;
  readonly #completedOps: readonly Operation<Input, Output>[];
  readonly #openOps: readonly Operation<Input, Output>[];
  /** For each open operation, the previous equivalent one, or -1. */
  readonly #previousEquivalent: readonly number[];
  readonly #events: EventList;
  readonly #visited = new SearchMemory();
  readonly #placedOpenOps: NumberSet;
  readonly #placements: Placement<State>[] = [];
  #state: State;
  #steps = 0;
  #furthest: Progress<State, Input, Output> | undefined;
  #furthestReturn = 0;

  /**
   * The search may exceed `budget` only slightly. The budget counts steps. A step is one call of the model,
   * or one comparison with a memoized entry.
   */
  constructor(
    model: SequentialModel<State, Input, Output>,
    operations: readonly Operation<Input, Output>[],
    budget: number,
  ) {
    this.#model = model;
    this.#maxSteps = budget;
    this.#completedOps = operations.filter((operation) => !isOpen(operation));
    this.#openOps = operations.filter(isOpen).sort((a, b) => a.call - b.call);
    this.#previousEquivalent = findEquivalents(this.#openOps, model);
    this.#events = new EventList(this.#completedOps);
    this.#placedOpenOps = new NumberSet(this.#openOps.length);
    this.#state = model.initial;
  }

  run(): SearchResult<State, Input, Output> {
    let choices: Choices | undefined;
    while (this.#events.first !== 0) {
      if (this.#steps >= this.#maxSteps) return { found: 'out of steps', steps: this.#steps };
      if (choices === undefined && this.#placeReadOnly()) continue;
      choices ??= { list: this.#rankCandidates(), tried: 0 };
      if (this.#place(choices)) {
        choices = undefined;
        continue;
      }
      this.#noteProgress();
      choices = this.#backtrack();
      if (choices === undefined) {
        return {
          found: 'no order',
          steps: this.#steps,
          progress: this.#furthest as Progress<State, Input, Output>,
        };
      }
    }
    return { found: 'order', steps: this.#steps };
  }

  /**
   * Places a read-only operation that the model accepts in the current state. Placing it later could never be
   * better.
   */
  #placeReadOnly(): boolean {
    for (const number of this.#events.callable()) {
      const operation = this.#operationFor(number);
      if (this.#changesNothing(operation) && this.#stepModel(this.#state, operation) !== null) {
        this.#push({ state: this.#state, choice: number, among: undefined }, this.#state);
        return true;
      }
    }
    return false;
  }

  /**
   * Returns the candidates, most promising first. If the model does not yet accept the operation that returns
   * earliest, the candidates that make it acceptable come first. Then come completed operations in return
   * order, and then open ones.
   */
  #rankCandidates(): number[] {
    const stuck = this.#events.operationAt(this.#events.firstReturn());
    const urgent = this.#operationFor(stuck);
    const closed = this.#events
      .callable()
      .filter((number) => !this.#changesNothing(this.#operationFor(number)))
      .sort((a, b) => returnTimeOf(this.#operationFor(a)) - returnTimeOf(this.#operationFor(b)));
    const open: number[] = [];
    for (let number = 0; number < this.#openOps.length; number++) {
      const twin = this.#previousEquivalent[number] as number;
      if ((this.#openOps[number] as Operation<Input, Output>).call > returnTimeOf(urgent)) break;
      if (!this.#placedOpenOps.has(number) && (twin < 0 || this.#placedOpenOps.has(twin))) open.push(~number);
    }
    const all = [...closed, ...open];
    if (this.#stepModel(this.#state, urgent) !== null) return all;
    const helps = (choice: number): boolean => {
      const state = choice === stuck ? null : this.#stepModel(this.#state, this.#operationFor(choice));
      return state !== null && this.#stepModel(state, urgent) !== null;
    };
    const helpful = new Set(all.filter(helps));
    return [...helpful, ...all.filter((choice) => !helpful.has(choice))];
  }

  /** Places the first untried candidate that the model accepts. */
  #place(choices: Choices): boolean {
    while (choices.tried < choices.list.length) {
      if (this.#tryPlace(choices.list[choices.tried++] as number, choices)) return true;
    }
    return false;
  }

  #tryPlace(choice: number, among: Choices): boolean {
    const before = this.#state;
    const state = this.#stepModel(before, this.#operationFor(choice));
    if (state === null) return false;
    if (choice < 0 && !this.#mayBeNeeded(state)) return false;
    const key = this.#model.stateKey(state);
    if (this.#lastWasTooEarly(choice, key)) return false;
    this.#push({ state: before, choice, among }, state);
    // Once everything is placed the search is over, so there is nothing to memoize.
    if (this.#events.first === 0) return true;
    const { isNew, compared } = this.#visited.add(this.#events.callable(), key, this.#placedOpenOps);
    this.#steps += compared;
    if (!isNew) this.#pop();
    return isNew;
  }

  /**
   * Returns true if the last placement was an open operation that is pointless just before `choice`. It is
   * pointless if the same state `key` results without it, or with the two operations swapped. If two open
   * operations commute, the one called first goes first.
   */
  #lastWasTooEarly(choice: number, key: string): boolean {
    const last = this.#placements.at(-1);
    if (last === undefined || last.choice >= 0) return false;
    const without = this.#stepModel(last.state, this.#operationFor(choice));
    if (without === null) return false;
    if (this.#model.stateKey(without) === key) return true;
    if (choice < last.choice) return false;
    const swapped = this.#stepModel(without, this.#operationFor(last.choice));
    return swapped !== null && this.#model.stateKey(swapped) === key;
  }

  /** Returns true if an open operation that leads to `state` may be needed by one of the next candidates. */
  #mayBeNeeded(state: State): boolean {
    const model = this.#model;
    if (model.mayServe === undefined) return true;
    const callable = this.#events.callable();
    if (callable.some((number) => model.mayServe?.(state, this.#operationFor(number)))) return true;
    const limit = returnTimeOf(this.#operationFor(this.#events.operationAt(this.#events.firstReturn())));
    return this.#openOps.some((operation, i) => {
      return operation.call <= limit && !this.#placedOpenOps.has(i) && model.mayServe?.(state, operation);
    });
  }

  /**
   * Backtracks to the latest placement that had alternatives, and returns them. Returns `undefined` if there
   * is none.
   */
  #backtrack(): Choices | undefined {
    while (this.#placements.length > 0) {
      const { among } = this.#pop();
      if (among !== undefined) return among;
    }
    return undefined;
  }

  #push(placement: Placement<State>, state: State): void {
    this.#placements.push(placement);
    this.#state = state;
    if (placement.choice < 0) this.#placedOpenOps.add(~placement.choice);
    else this.#events.takeOut(placement.choice);
  }

  #pop(): Placement<State> {
    const placement = this.#placements.pop() as Placement<State>;
    this.#state = placement.state;
    if (placement.choice < 0) this.#placedOpenOps.delete(~placement.choice);
    else this.#events.putBack(placement.choice);
    return placement;
  }

  #operationFor(choice: number): Operation<Input, Output> {
    return (choice < 0 ? this.#openOps[~choice] : this.#completedOps[choice]) as Operation<Input, Output>;
  }

  #stepModel(state: State, { input, output }: Operation<Input, Output>): State | null {
    this.#steps++;
    return this.#model.step(state, input, output);
  }

  #changesNothing({ input, output }: Operation<Input, Output>): boolean {
    return this.#model.readOnly?.(input, output) ?? false;
  }

  /**
   * Records this dead end if it is the furthest so far. A dead end is further if its first remaining return
   * event is later, or if that event is the same and more operations are placed.
   */
  #noteProgress(): void {
    const firstReturn = this.#events.firstReturn();
    const placed = this.#furthest?.placed.length ?? -1;
    if (firstReturn < this.#furthestReturn) return;
    if (firstReturn === this.#furthestReturn && this.#placements.length <= placed) return;
    this.#furthestReturn = firstReturn;
    const stuck = this.#operationFor(this.#events.operationAt(firstReturn));
    const left = this.#events.callable().map((number) => this.#operationFor(number));
    const unused = this.#openOps.filter(
      ({ call }, i) => call <= returnTimeOf(stuck) && !this.#placedOpenOps.has(i),
    );
    this.#furthest = {
      placed: this.#placements.map(({ choice }) => this.#operationFor(choice)),
      state: this.#state,
      stuck,
      pending: [...left, ...unused].filter((operation) => operation !== stuck),
    };
  }
}

/** Returns, for each open operation, the number of the previous equivalent one, or -1. */
function findEquivalents<Input, Output>(
  open: readonly Operation<Input, Output>[],
  model: { inputKey?(input: Input): string },
): number[] {
  const last = new Map<string, number>();
  return open.map(({ input }, number) => {
    const key = model.inputKey?.(input);
    if (key === undefined) return -1;
    const twin = last.get(key) ?? -1;
    last.set(key, number);
    return twin;
  });
}
