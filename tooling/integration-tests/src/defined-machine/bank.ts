import { type CommandContext, defineMachine, type MachineMap, mapOf } from '@smalti/machine';

interface Account {
  readonly balance: number;
  readonly at: number;
}

interface State {
  readonly accounts: MachineMap<Account>;
}

export interface Input {
  readonly from: string;
  readonly to: string;
  readonly amount: number;
}

/**
 * These names sort differently in UTF-16 and UTF-8, and the two lone surrogates have the same UTF-8 encoding.
 * They are listed in the order of their WTF-8 bytes.
 */
export const NAMES = ['a', 'b', '\ud83d', '\ud83e', '\uff5e', '😀'];

function addToBalance({ accounts }: State, name: string, amount: number, { at }: CommandContext): number {
  return accounts.update(name, (account) => ({ balance: (account?.balance ?? 0) + amount, at: at.index }))
    .balance;
}

const depositWith =
  (bonus: number) =>
  (state: State, { to, amount }: Input, context: CommandContext) =>
    addToBalance(state, to, amount + bonus, context);

/** Every handler except `deposit` does something that would make a careless implementation diverge. */
const commands = {
  /** Writes first, and then rejects. */
  transfer(state: State, { from, to, amount }: Input, context: CommandContext) {
    addToBalance(state, to, amount, context);
    const left = addToBalance(state, from, -amount, context);
    return left < 0 ? context.reject('OVERDRAWN') : left;
  },
  /** Deletes first, then rejects the command, and catches the error that `reject` throws. */
  close({ accounts }: State, { from }: Input, { reject }: CommandContext) {
    const balance = accounts.get(from)?.balance ?? 0;
    accounts.delete(from);
    try {
      return balance > 5 ? reject('NOT_EMPTY') : true;
    } catch {
      return false;
    }
  },
  /** Mutates a value that it has read, and returns the keys in iteration order. */
  inspect: ({ accounts }: State, { from }: Input) => [
    ...Object.keys(Object.assign(accounts.get(from) ?? {}, { balance: 1_000 })),
    ...accounts.keys(),
  ],
};

const common = { name: 'bank', state: { accounts: mapOf<Account>() } };

export const oldBank = defineMachine({ ...common, commands: { ...commands, deposit: depositWith(0) } });

export const bank = defineMachine({
  ...common,
  version: 2,
  commands: {
    ...commands,
    deposit: { run: { 1: depositWith(0), 2: depositWith(1) } },
    total: {
      run: {
        2: ({ accounts }, _: Input) => [...accounts.values()].reduce((sum, { balance }) => sum + balance, 0),
      },
    },
  },
});

/**
 * Computes the bank's expected results with a plain `Map`, and validates each command before it writes. The
 * result of a rejected command is the rejection's reason.
 */
export class BankModel {
  readonly #balances = new Map<string, number>();

  apply(name: string, { from, to, amount }: Input, version: number): unknown {
    const balance = this.#balances.get(from) ?? 0;
    switch (name) {
      case 'deposit':
        return this.#addToBalance(to, amount + version - 1);
      case 'transfer':
        if (from !== to && balance < amount) return 'OVERDRAWN';
        this.#addToBalance(to, amount);
        return this.#addToBalance(from, -amount);
      case 'close':
        if (balance > 5) return 'NOT_EMPTY';
        this.#balances.delete(from);
        return true;
      case 'inspect':
        return [
          ...(this.#balances.has(from) ? ['at'] : []),
          'balance',
          ...NAMES.filter((each) => this.#balances.has(each)),
        ];
      default:
        return version < 2 ? 'version' : [...this.#balances.values()].reduce((sum, each) => sum + each, 0);
    }
  }

  #addToBalance(name: string, amount: number): number {
    const balance = (this.#balances.get(name) ?? 0) + amount;
    this.#balances.set(name, balance);
    return balance;
  }
}
