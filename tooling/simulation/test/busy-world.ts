import { type PartName, StateSection } from '@smalti/core';
import { draw } from '../src/run/plan.ts';
import { Clients } from '../src/workloads/clients.ts';
import { World } from '../src/world/world.ts';

/** Many times what any test takes. */
const MAX_STEPS = 40_000;

/** Five voters to whom nothing happens but writes, and who make a checkpoint every few of them. */
export class BusyWorld {
  readonly world: World;
  readonly #clients: Clients;

  constructor() {
    const { settings } = draw(1);
    const { poison: _, upgrades: __, ...plain } = settings;
    const checkpoints = { ...settings.checkpoints, everyEntries: 50, keepBytes: 0 } as NonNullable<
      typeof settings.checkpoints
    >;
    this.world = new World({ ...plain, founding: 'first', quiet: false, checkpoints }, []);
    this.#clients = new Clients(this.world);
    this.world.begin();
  }

  /** Goes on until that holds. @throws Error if it does not come about. */
  async until(holds: () => boolean): Promise<void> {
    for (let steps = 0; !holds(); steps++) {
      if (steps > MAX_STEPS) throw new Error(`not within ${this.world.sim.now} ms: ${holds}`);
      if (this.#clients.open === 0) this.#clients.writeMany(60);
      this.world.sim.step();
      await this.world.sim.settle();
    }
  }

  /** The part of that node's checkpoints that says how the cluster was born. */
  birthOf(id: string): PartName {
    const { checkpoints } = this.world.truth;
    const { sections = [] } = checkpoints.headers.get(checkpoints.of(id)[0]?.root as PartName) ?? {};
    return sections.find(({ name }) => name === StateSection.birth)?.top as PartName;
  }
}
