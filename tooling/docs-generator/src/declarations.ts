/** Reads the members of interfaces and unions from sources, each with its doc comment. */
import { type Comment, parseSync, type TSType } from 'oxc-parser';

/** A member of an interface. */
export interface Property {
  readonly name: string;
  readonly type: string;
  readonly text: string;
}

/** A member of a union: a literal, or an object with a literal discriminant. */
export interface Variant {
  /** The source text of the type. */
  readonly type: string;
  readonly text: string;
}

/** The declarations of one file. */
export class Declarations {
  readonly #path: string;
  readonly #source: string;
  readonly #comments: readonly Comment[];
  readonly #statements: ReturnType<typeof parseSync>['program']['body'];

  constructor(path: string, source: string) {
    const { program, comments, errors } = parseSync(path, source);
    if (errors[0] !== undefined) throw new Error(`${path}: ${errors[0].message}`);
    this.#path = path;
    this.#source = source;
    this.#comments = comments.filter(({ type, value }) => type === 'Block' && value.startsWith('*'));
    this.#statements = program.body;
  }

  /** @throws Error if there is no such interface, or one of its members has no comment. */
  properties(name: string): readonly Property[] {
    const found = this.#listDeclarations().find(
      (each) => each.type === 'TSInterfaceDeclaration' && each.id.name === name,
    );
    if (found?.type !== 'TSInterfaceDeclaration') throw new Error(`${this.#path} has no interface ${name}`);
    return found.body.body.flatMap((member) => {
      if (member.type !== 'TSPropertySignature' || member.key.type !== 'Identifier') return [];
      const type = member.typeAnnotation?.typeAnnotation;
      return [
        {
          name: member.key.name,
          type: type === undefined ? 'unknown' : this.#sourceTextOf(type),
          text: this.#commentBefore(member.start, `${name}.${member.key.name}`),
        },
      ];
    });
  }

  /** @throws Error if there is no such union, or one of its members has no comment. */
  variants(name: string): readonly Variant[] {
    const found = this.#listDeclarations().find(
      (each) => each.type === 'TSTypeAliasDeclaration' && each.id.name === name,
    );
    if (found?.type !== 'TSTypeAliasDeclaration' || found.typeAnnotation.type !== 'TSUnionType')
      throw new Error(`${this.#path} has no union ${name}`);
    return found.typeAnnotation.types.map((member) => {
      const type = this.#sourceTextOf(member);
      return { type, text: this.#commentBefore(member.start, `${name}: ${type}`) };
    });
  }

  #listDeclarations() {
    return this.#statements.flatMap((each) => {
      if (each.type === 'ExportNamedDeclaration') return each.declaration === null ? [] : [each.declaration];
      return [each];
    });
  }

  #sourceTextOf({ start, end }: TSType): string {
    return this.#source.slice(start, end).replaceAll(/\s+/g, ' ');
  }

  /** Returns the comment directly before a member. Only a union's `|` may come between them. */
  #commentBefore(start: number, what: string): string {
    const comment = this.#comments.findLast(({ end }) => end <= start);
    const isAbout = comment !== undefined && /^[\s|(]*$/.test(this.#source.slice(comment.end, start));
    if (!isAbout) throw new Error(`${this.#path}: ${what} has no doc comment`);
    return comment.value
      .replace(/^\*/, '')
      .replaceAll(/\n\s*\* ?/g, ' ')
      .replaceAll(/\{@link ([^}]+)\}/g, '`$1`')
      .replaceAll(/\s+/g, ' ')
      .trim();
  }
}
