import { type Operation, returnTimeOf } from './operation.ts';

/**
 * The call and return events of completed operations, in time order. It is a linked list, so an operation can
 * be removed and restored in constant time. Positions are numbered from 1, and 0 marks the end.
 */
export class EventList {
  readonly #operationAt: Int32Array;
  readonly #callAt: Int32Array;
  readonly #returnAt: Int32Array;
  readonly #next: Int32Array;
  readonly #previous: Int32Array;

  /** None of the operations may be open. */
  constructor(operations: readonly Operation<unknown, unknown>[]) {
    const events = operations.flatMap((operation, number) => [
      { at: operation.call, returns: false, number },
      { at: returnTimeOf(operation), returns: true, number },
    ]);
    // At equal times, calls come before returns, so an operation that starts just as another returns counts
    // as concurrent with it.
    events.sort((a, b) => a.at - b.at || Number(a.returns) - Number(b.returns) || a.number - b.number);
    const places = events.length + 1;
    this.#operationAt = new Int32Array(places);
    this.#callAt = new Int32Array(operations.length);
    this.#returnAt = new Int32Array(operations.length);
    events.forEach(({ returns, number }, i) => {
      this.#operationAt[i + 1] = number;
      (returns ? this.#returnAt : this.#callAt)[number] = i + 1;
    });
    this.#next = Int32Array.from({ length: places }, (_, i) => (i + 1) % places);
    this.#previous = Int32Array.from({ length: places }, (_, i) => (i + places - 1) % places);
  }

  /** The position of the earliest remaining event, which is always a call, or 0 if the list is empty. */
  get first(): number {
    return this.#next[0] as number;
  }

  next(place: number): number {
    return this.#next[place] as number;
  }

  isReturn(place: number): boolean {
    return this.#returnAt[this.operationAt(place)] === place;
  }

  /** Returns the number of the operation that an event belongs to. */
  operationAt(place: number): number {
    return this.#operationAt[place] as number;
  }

  callOf(operation: number): number {
    return this.#callAt[operation] as number;
  }

  /**
   * Returns the first remaining return event. Operations called after it cannot be linearized next. The list
   * must not be empty.
   */
  firstReturn(): number {
    let place = this.first;
    while (!this.isReturn(place)) place = this.next(place);
    return place;
  }

  /** Returns the remaining operations that may be linearized next, in call order. */
  callable(): number[] {
    const operations: number[] = [];
    for (let place = this.first; place !== 0 && !this.isReturn(place); place = this.next(place)) {
      operations.push(this.operationAt(place));
    }
    return operations;
  }

  takeOut(operation: number): void {
    this.#unlink(this.callOf(operation));
    this.#unlink(this.#returnAt[operation] as number);
  }

  /** Undoes the most recent `takeOut`, which must have been for this operation. */
  putBack(operation: number): void {
    this.#link(this.#returnAt[operation] as number);
    this.#link(this.callOf(operation));
  }

  #unlink(place: number): void {
    const [next, previous] = [this.next(place), this.#previous[place] as number];
    this.#next[previous] = next;
    this.#previous[next] = previous;
  }

  #link(place: number): void {
    this.#next[this.#previous[place] as number] = place;
    this.#previous[this.next(place)] = place;
  }
}
