/*
 * Adds a fuel counter to a WebAssembly module. Every function call and every loop iteration costs one unit,
 * and a bulk copy or fill one unit for each 16 bytes, so no code in the module can run for long without using
 * fuel. The counter is the exported global `fuel`. When it falls below 0, the module calls the import `exit`
 * with -1, and the host refills the counter or throws.
 *
 * See https://webassembly.github.io/spec/core/binary/ for the format. An unknown instruction is an error.
 */

const SectionId = { imports: 2, memories: 5, globals: 6, exports: 7, code: 10 } as const;
const [LOOP, IF, END, CALL, GLOBAL_GET, GLOBAL_SET, I32_CONST] = [0x03, 0x04, 0x0b, 0x10, 0x23, 0x24, 0x41];
const [I32_LT_S, I32_SUB, I32_SHR_U, PREFIX, MEMORY_COPY, MEMORY_FILL] = [0x48, 0x6b, 0x76, 0xfc, 10, 11];
const [I32, NO_RESULT, MUTABLE, GLOBAL_KIND, MINUS_ONE] = [0x7f, 0x40, 1, 3, 0x7f];
const HAS_MAXIMUM = 1;

export class Reader {
  readonly bytes: Uint8Array;
  at = 0;

  constructor(bytes: Uint8Array) {
    this.bytes = bytes;
  }

  get isDone(): boolean {
    return this.at >= this.bytes.length;
  }

  byte(): number {
    return this.bytes[this.at++] ?? 0;
  }

  /** Reads an unsigned LEB128 number, or skips a signed one. */
  number(): number {
    for (let value = 0, scale = 1; ; scale *= 128) {
      const byte = this.byte();
      value += (byte & 0x7f) * scale;
      if (byte < 0x80) return value;
    }
  }

  /** Reads a length, and that many bytes. */
  readSized(): Uint8Array {
    const length = this.number();
    this.at += length;
    return this.bytes.subarray(this.at - length, this.at);
  }
}

export function leb(value: number): number[] {
  return value < 0x80 ? [value] : [(value & 0x7f) | 0x80, ...leb(value >>> 7)];
}

export function withLength(bytes: Iterable<number>): number[] {
  const all = [...bytes];
  return leb(all.length).concat(all);
}

/** Appends items to a section that is a vector. */
export function appendToSection(section: Uint8Array, items: readonly number[][]): number[] {
  const reader = new Reader(section);
  return [...leb(reader.number() + items.length), ...section.subarray(reader.at), ...items.flat()];
}

/**
 * Returns the module with fuel metering. It must import only functions, among them `exit(i32)`, and must have
 * a global.
 *
 * @param pages replaces the fixed size of the module's only memory, in pages of 64 KiB.
 */
export function meterWasm(binary: Uint8Array, pages?: number): Uint8Array {
  const reader = new Reader(binary.subarray(8));
  let metered = [...binary.subarray(0, 8)];
  let [exit, fuel] = [-1, -1];
  while (!reader.isDone) {
    const id = reader.byte();
    const section = reader.readSized();
    let content: Iterable<number> = section;
    if (id === SectionId.imports) exit = importedNames(section).indexOf('exit');
    else if (id === SectionId.memories && pages !== undefined)
      content = [1, HAS_MAXIMUM, ...leb(pages), ...leb(pages)];
    else if (id === SectionId.globals) {
      fuel = new Reader(section).number();
      const variable = [I32, MUTABLE, I32_CONST, 0, END];
      content = appendToSection(section, [variable, variable]);
    } else if (id === SectionId.exports) {
      content = appendToSection(section, [[...withLength(Buffer.from('fuel')), GLOBAL_KIND, ...leb(fuel)]]);
    } else if (id === SectionId.code) {
      if (exit < 0 || fuel < 0) throw new Error('the module must import exit and have a global');
      content = meterCode(section, buildCharges(exit, fuel));
    }
    metered = metered.concat(id, withLength(content));
  }
  return Uint8Array.from(metered);
}

export function importedNames(section: Uint8Array): string[] {
  const reader = new Reader(section);
  return Array.from({ length: reader.number() }, () => {
    reader.readSized();
    const name = Buffer.from(reader.readSized()).toString();
    if (reader.byte() !== 0) throw new Error(`the import ${name} is not a function`);
    reader.number();
    return name;
  });
}

interface FuelChargeCode {
  /** Charges one unit. */
  readonly step: readonly number[];
  /** Charges for the length on top of the stack, and leaves it there. */
  readonly bulk: readonly number[];
}

function buildCharges(exit: number, fuel: number): FuelChargeCode {
  const [getFuel, setFuel] = [GLOBAL_GET, GLOBAL_SET].map((op) => [op, ...leb(fuel)]) as [number[], number[]];
  const [getLength, setLength] = [GLOBAL_GET, GLOBAL_SET].map((op) => [op, ...leb(fuel + 1)]) as [
    number[],
    number[],
  ];
  const check = [
    ...getFuel,
    I32_CONST,
    0,
    I32_LT_S,
    IF,
    NO_RESULT,
    I32_CONST,
    MINUS_ONE,
    CALL,
    ...leb(exit),
    END,
  ];
  const charge = (amount: number[]): number[] => [...getFuel, ...amount, I32_SUB, ...setFuel, ...check];
  return {
    step: charge([I32_CONST, 1]),
    bulk: [...setLength, ...getLength, ...charge([...getLength, I32_CONST, 4, I32_SHR_U])],
  };
}

function meterCode(section: Uint8Array, charges: FuelChargeCode): number[] {
  const reader = new Reader(section);
  const count = reader.number();
  return leb(count).concat(
    ...Array.from({ length: count }, () => withLength(meterFunction(reader.readSized(), charges))),
  );
}

function meterFunction(body: Uint8Array, { step, bulk }: FuelChargeCode): number[] {
  const reader = new Reader(body);
  for (let locals = reader.number(); locals > 0; locals--) skipNumbers(reader, 2);
  const metered = [...body.subarray(0, reader.at), ...step];
  while (!reader.isDone) {
    const start = reader.at;
    const op = reader.byte();
    skipOperands(reader, op);
    if (op === PREFIX && (body[start + 1] === MEMORY_COPY || body[start + 1] === MEMORY_FILL))
      metered.push(...bulk);
    metered.push(...body.subarray(start, reader.at));
    if (op === LOOP) metered.push(...step);
  }
  return metered;
}

function skipNumbers(reader: Reader, count: number): void {
  for (let left = count; left > 0; left--) reader.number();
}

function skipOperands(reader: Reader, op: number): void {
  const within = (first: number, last: number): boolean => op >= first && op <= last;
  // Numeric instructions, and unreachable, nop, else, end, return, drop and select.
  if (within(0x45, 0xc4) || [0x00, 0x01, 0x05, END, 0x0f, 0x1a, 0x1b].includes(op)) return;
  // Blocks, branches, call, variables, memory.size, memory.grow and integer constants.
  if (within(0x02, 0x04) || within(0x0c, 0x0d) || op === CALL || within(0x20, 0x24) || within(0x3f, 0x42))
    reader.number();
  // Loads, stores and call_indirect.
  else if (within(0x28, 0x3e) || op === 0x11) skipNumbers(reader, 2);
  // br_table.
  else if (op === 0x0e) skipNumbers(reader, reader.number() + 1);
  // Floating-point constants.
  else if (within(0x43, 0x44)) reader.at += op === 0x43 ? 4 : 8;
  else if (op === PREFIX) {
    const second = reader.number();
    if (second === MEMORY_COPY || second === MEMORY_FILL) skipNumbers(reader, second === MEMORY_COPY ? 2 : 1);
    else if (second > 7) throw new Error(`unknown instruction 0xfc ${second}`);
  } else throw new Error(`unknown instruction 0x${op.toString(16)}`);
}
