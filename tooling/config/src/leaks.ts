/*
 * Finds what a scenario has acquired and not given back, by wrapping the methods of the objects that it uses.
 */

interface Timers {
  setTimer(delayMs: number, fire: () => void): { cancel(): void };
}

interface ChangeFeed {
  follow(key: string, wake: () => void): () => void;
}

interface Reservations {
  admit(...args: never[]): { readonly refused: unknown };
  release(admitted: never): void;
}

/** Counts the resources that are in use. */
export class Leaks {
  readonly #openResources = new Set<{ readonly name: string }>();

  /** The names of the resources that are in use. */
  get remaining(): string[] {
    return Array.from(this.#openResources, ({ name }) => name);
  }

  /** Records that a resource is in use, until the returned function is called. */
  open(name: string): () => void {
    const resource = { name };
    this.#openResources.add(resource);
    return () => void this.#openResources.delete(resource);
  }

  /** Records that `resource` is in use, until its method `end` is called. Returns the resource. */
  until<End extends string, Resource extends Record<End, (...args: never[]) => unknown>>(
    name: string,
    resource: Resource,
    end: End,
  ): Resource {
    const [close, method] = [this.open(name), resource[end].bind(resource)];
    const counted = (...args: never[]) => {
      close();
      return method(...args);
    };
    return Object.assign(resource, { [end]: counted });
  }

  /** Returns a copy of a clock whose pending timers are counted. */
  timersOf<Clock extends Timers>(clock: Clock): Clock {
    const setTimer: Timers['setTimer'] = (delayMs, fire) => {
      const end = this.open('timer');
      const timer = clock.setTimer(delayMs, () => {
        end();
        fire();
      });
      return {
        cancel() {
          end();
          timer.cancel();
        },
      };
    };
    return { ...clock, setTimer };
  }

  /** Counts the followers of the change feeds of a keyspace. */
  countFollowers(machine: { readonly changes: ChangeFeed; readonly systemChanges: ChangeFeed }): void {
    for (const feed of [machine.changes, machine.systemChanges]) {
      const follow = feed.follow.bind(feed);
      feed.follow = (key, wake) => {
        const [end, unfollow] = [this.open(`follower of ${key}`), follow(key, wake)];
        return () => {
          end();
          unfollow();
        };
      };
    }
  }

  /** Counts the memory reservations of a gateway. One that is released twice remains as a leak. */
  countReservations(gateway: Reservations): void {
    const [admit, release] = [gateway.admit.bind(gateway), gateway.release.bind(gateway)];
    const ends = new Map<object, () => void>();
    gateway.admit = (...args) => {
      const verdict = admit(...args);
      if (verdict.refused === null) ends.set(verdict, this.open('memory reservation'));
      return verdict;
    };
    gateway.release = (admitted) => {
      ends.get(admitted)?.();
      if (!ends.delete(admitted)) this.open('second release of a memory reservation');
      release(admitted);
    };
  }
}
