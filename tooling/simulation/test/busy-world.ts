import type { ChunkName } from '@smalti/core';
import { StateSection } from '@smalti/raft/internal';
import { draw } from '../src/run/plan.ts';
import { Clients } from '../src/workloads/clients.ts';
import { World } from '../src/world/world.ts';

/** Far more steps than any test needs. */
const MAX_STEPS = 40_000;

/** Five voters that receive writes without any faults, and take a checkpoint every few writes. */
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

  /**
   * Runs until `holds` returns true.
   * @throws Error if it never does.
   */
  async until(holds: () => boolean): Promise<void> {
    for (let steps = 0; !holds(); steps++) {
      if (steps > MAX_STEPS) throw new Error(`not within ${this.world.sim.now} ms: ${holds}`);
      if (this.#clients.pendingCalls === 0) this.#clients.writeMany(60);
      this.world.sim.step();
      await this.world.sim.settle();
    }
  }

  /** Returns the chunk of the node's checkpoints that holds the genesis entry. */
  findGenesisChunk(id: string): ChunkName {
    const { checkpoints } = this.world.oracle;
    const { sections = [] } = checkpoints.headers.get(checkpoints.storedBy(id)[0]?.root as ChunkName) ?? {};
    return sections.find(({ name }) => name === StateSection.birth)?.top as ChunkName;
  }
}
