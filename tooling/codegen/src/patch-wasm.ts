/*
 * Replaces instructions in the functions of a WebAssembly module. Code is written as in the flat text format,
 * with two differences: a load or a store is followed by its bare offset, and a block has no result.
 */
import { appendToSection, importedNames, leb, Reader, withLength } from './meter-wasm.ts';

const SectionId = { types: 1, imports: 2, functions: 3, code: 10, data: 11, dataCount: 12 } as const;
const VALUE_TYPES = { i32: 0x7f, i64: 0x7e, f64: 0x7c } as const;
const FUNCTION_TYPE = 0x60;

/** The bytes of each instruction in hex, including the natural alignment of a load or a store. */
const INSTRUCTIONS = new Map(
  `block=0240 loop=0340 if=0440 end=0b br=0c br_if=0d return=0f call=10 drop=1a select=1b local.get=20 local.set=21 local.tee=22
  i32.load=2802 i64.load=2903 i64.load8_u=3100 i32.store=3602 i64.store=3703 i64.store8=3c00 i32.const=41 i64.const=42 f64.const=44
  i32.eq=46 i32.gt_s=4a i32.le_s=4c i32.ge_s=4e i64.eqz=50 f64.lt=63 f64.ge=66 i32.add=6a i32.sub=6b i32.shl=74 i64.add=7c i64.mul=7e
  i64.and=83 i64.or=84 i64.shl=86 i64.shr_u=88 f64.abs=99 f64.neg=9a f64.trunc=9d f64.sub=a1 i32.wrap_i64=a7
  i64.extend_i32_u=ad f64.convert_i32_s=b7 f64.convert_i32_u=b8 f64.convert_i64_s=b9 f64.convert_i64_u=ba i32.trunc_sat_f64_s=fc02
  i32.trunc_sat_f64_u=fc03 i64.trunc_sat_f64_s=fc06 i32.eqz=45 i32.gt_u=4b i64.eq=51 i32.and=71 i64.div_u=80 i64.rem_u=82
  i64.reinterpret_f64=bd`
    .split(/\s+/)
    .map((row) => row.split('=') as [string, string]),
);

type ValueType = keyof typeof VALUE_TYPES;

/** A function to add to the module. */
export interface AddedFunction {
  readonly params: readonly ValueType[];
  readonly result?: ValueType;
  readonly locals?: readonly ValueType[];
  readonly code: string;
}

/** Replaces every occurrence of `from` in the named functions. Each of them must have one. */
export interface Replacement {
  readonly in: readonly string[];
  readonly from: string;
  readonly to: string;
}

/** The changes to a module. Code refers to a function, or to the address of a text, as `$name`. */
export interface Patch {
  /** The indexes of the module's own functions. */
  readonly names: Readonly<Record<string, number>>;
  readonly functions: Readonly<Record<string, AddedFunction>>;
  /** C strings to add, at addresses that the module does not use. */
  readonly texts: Readonly<Record<string, { readonly address: number; readonly text: string }>>;
  readonly replacements: readonly Replacement[];
}

/** Returns the patched module. It must import only functions, and must have a data section. */
export function patchWasm(binary: Uint8Array, patch: Patch): Uint8Array {
  const sections = new Map<number, Uint8Array | number[]>();
  for (const reader = new Reader(binary.subarray(8)); !reader.isDone;)
    sections.set(reader.byte(), reader.readSized());
  const section = (id: number): Uint8Array => Uint8Array.from(sections.get(id) ?? []);
  const count = (id: number): number => new Reader(section(id)).number();
  const append = (id: number, items: number[][]): unknown =>
    sections.set(id, appendToSection(section(id), items));

  const imported = importedNames(section(SectionId.imports)).length;
  const [firstType, firstAdded] = [count(SectionId.types), imported + count(SectionId.functions)];
  const [added, texts] = [Object.values(patch.functions), Object.values(patch.texts)];
  const symbols = new Map([
    ...Object.entries(patch.names),
    ...Object.keys(patch.functions).map((name, at) => [name, firstAdded + at] as const),
    ...Object.entries(patch.texts).map(([name, { address }]) => [name, address] as const),
  ]);

  const code = new Reader(section(SectionId.code));
  const bodies = Array.from({ length: code.number() }, () =>
    Buffer.from(code.readSized()).toString('latin1'),
  );
  for (const replacement of patch.replacements) {
    const [from, to] = [assemble(replacement.from, symbols), assemble(replacement.to, symbols)];
    for (const name of replacement.in) {
      const at = resolveSymbol(name, symbols) - imported;
      const pieces = bodies[at]?.split(from.toString('latin1')) ?? [];
      if (pieces.length < 2) throw new Error(`the function ${name} does not contain: ${replacement.from}`);
      bodies[at] = pieces.join(to.toString('latin1'));
    }
  }
  const allBodies = [
    ...bodies.map((body) => withLength(Buffer.from(body, 'latin1'))),
    ...added.map((one) => withLength(encodeBody(one, symbols))),
  ];
  sections.set(SectionId.code, leb(allBodies.length).concat(...allBodies));
  append(SectionId.types, added.map(encodeType));
  append(
    SectionId.functions,
    added.map((_, at) => leb(firstType + at)),
  );
  append(
    SectionId.data,
    texts.map(({ address, text }) => [
      0,
      ...assemble(`i32.const ${address} end`, symbols),
      ...withLength(Buffer.from(`${text}\0`)),
    ]),
  );
  if (sections.has(SectionId.dataCount)) sections.set(SectionId.dataCount, leb(count(SectionId.data)));
  const encoded = [...sections].map(([id, content]) => [id].concat(withLength(content)));
  return Uint8Array.from([...binary.subarray(0, 8)].concat(...encoded));
}

function encodeType({ params, result }: AddedFunction): number[] {
  const list = (types: readonly ValueType[]): number[] => withLength(types.map((type) => VALUE_TYPES[type]));
  return [FUNCTION_TYPE, ...list(params), ...list(result === undefined ? [] : [result])];
}

function encodeBody({ locals = [], code }: AddedFunction, symbols: ReadonlyMap<string, number>): number[] {
  const declared = locals.flatMap((type) => [1, VALUE_TYPES[type]]);
  return [...leb(locals.length), ...declared, ...assemble(`${code} end`, symbols)];
}

function resolveSymbol(name: string, symbols: ReadonlyMap<string, number>): number {
  const value = symbols.get(name);
  if (value === undefined) throw new Error(`unknown name ${name}`);
  return value;
}

function assemble(code: string, symbols: ReadonlyMap<string, number>): Buffer {
  const words = code.trim().split(/\s+/);
  const bytes = words.flatMap((word, at) => {
    const instruction = INSTRUCTIONS.get(word);
    if (instruction !== undefined) return [...Buffer.from(instruction, 'hex')];
    if (!/^[-$\d]/.test(word)) throw new Error(`unknown instruction ${word}`);
    const operand = word.startsWith('$') ? resolveSymbol(word.slice(1), symbols) : word;
    const owner = words[at - 1] ?? '';
    if (owner === 'f64.const') return encodeFloat64(Number(operand));
    return owner.endsWith('.const') ? signedLeb(BigInt(operand)) : leb(Number(operand));
  });
  return Buffer.from(bytes);
}

function encodeFloat64(value: number): number[] {
  const bytes = Buffer.alloc(8);
  bytes.writeDoubleLE(value);
  return [...bytes];
}

function signedLeb(value: bigint): number[] {
  const low = Number(value & 0x7fn);
  return value >= -64n && value < 64n ? [low] : [low | 0x80, ...signedLeb(value >> 7n)];
}
