import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { generateTypedMessages } from '../src/typed-messages.ts';

const fixture = join(import.meta.dirname, 'fixture');

it('message types follow the comments after their fields', () => {
  expect(generateTypedMessages([join(fixture, 'typed.proto')])).toMatchInlineSnapshot(`
    "import { fromHex, toHex, type ChunkName, type Index, type MemberKey, type Term } from '@smalti/core';
    import type { Writer } from 'protobufjs';
    import { fixture } from './messages.js';

    function bytesOf(hex: string | undefined): Uint8Array | undefined {
      return hex === undefined ? undefined : fromHex(hex);
    }

    /** What is said. */
    export type Said =
      | ({ readonly type: 'word' } & Word)
      | ({ readonly type: 'plain-word' } & Plain);

    /**
     * What a decoded message holds.
     * @param body which of its fields that is.
     */
    export function readSaid(message: fixture.Said, body: NonNullable<fixture.Said['body']>): Said {
      switch (body) {
        case 'word': {
          const raw = message.word as fixture.Word;
          return {
            type: 'word',
            term: raw.term as Term,
            keys: raw.keys as unknown as readonly MemberKey[],
            root: toHex(raw.root) as ChunkName,
            prev: { index: raw.prevIndex as Index, term: raw.prevTerm as Term },
            through: (raw.through || null) as Index | null,
            time: raw.time || undefined,
            anchor: raw.anchorRoot.length > 0 ? { root: toHex(raw.anchorRoot) as ChunkName, at: raw.anchorIndex as Index } : null,
            refused: raw.refused ? { hint: raw.hint } : null,
            rows: raw.firsts.map((_, i) => ({ first: raw.firsts[i] as Index, term: raw.terms[i] as number })),
            more: raw.more.map((each) => readPlain(each as fixture.Plain)),
          };
        }
        case 'plainWord': {
          const raw = message.plainWord as fixture.Plain;
          return {
            type: 'plain-word',
            text: raw.text,
          };
        }
      }
    }

    /** Writes what the class of protobufjs would, and looks at none of the fields that are not there. */
    export function writeSaid(body: Said, tag: number, writer: Writer): Writer {
      if (tag !== 0) writer.uint32(13).fixed32(tag);
      switch (body.type) {
        case 'word':
          return fixture.Word.encode({ term: body.term, keys: body.keys, root: bytesOf(body.root), prevIndex: body.prev.index, prevTerm: body.prev.term, through: body.through, time: body.time, anchorRoot: bytesOf(body.anchor?.root), anchorIndex: body.anchor?.at, refused: body.refused !== null, hint: body.refused?.hint, firsts: body.rows.map((each) => each.first), terms: body.rows.map((each) => each.term), more: body.more } as object, writer.uint32(18).fork()).ldelim();
        case 'plain-word':
          return fixture.Plain.encode(body as object, writer.uint32(26).fork()).ldelim();
      }
    }

    /** Of every kind. */
    export interface Word {
      readonly term: Term;
      /** Who wants it. */
      readonly keys: readonly MemberKey[];
      readonly root: ChunkName;
      /** Before it. */
      readonly prev: { readonly index: Index; readonly term: Term };
      readonly through: Index | null;
      readonly time?: number | undefined;
      readonly anchor: { readonly root: ChunkName; readonly at: Index } | null;
      readonly refused: { readonly hint: number } | null;
      readonly rows: readonly { readonly first: Index; readonly term: number }[];
      readonly more: readonly Plain[];
    }

    export interface Plain {
      readonly text: string;
    }
    "
  `);
});

it('a schema without such comments needs only the classes', () => {
  expect(generateTypedMessages([join(fixture, 'proto', 'numbers.proto')])).toBeNull();
});

it('an unrecognized field comment is refused, with the name of its field', () => {
  const folder = mkdtempSync(join(tmpdir(), 'smalti-proto-'));
  const file = join(folder, 'a.proto');
  writeFileSync(file, 'syntax = "proto3";\nmessage A {\n  uint64 term = 1;  // the newest there is\n}\n');
  expect(() => generateTypedMessages([file])).toThrow('.A.term');
  rmSync(folder, { recursive: true });
});
