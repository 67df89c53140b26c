import { make, setChildren, setText } from './dom.ts';

/** The content of a table cell. */
export interface Cell {
  readonly text: string;
  /** Makes the text a link. */
  readonly href?: string | undefined;
  /** A second, smaller line. */
  readonly detail?: string;
  readonly tone?: 'bad' | 'quiet' | undefined;
}

export interface Column<Row> {
  readonly title: string;
  readonly isNumeric?: boolean;
  cell(row: Row): Cell;
}

/**
 * A table that is updated in place, so that a poll disturbs neither the focus nor a selection. On a phone,
 * each row becomes a card.
 */
export class LiveTable<Row extends { readonly encodedName: string; readonly run?: number }> {
  readonly #columns: readonly Column<Row>[];
  readonly #body = make('tbody');
  readonly #table: HTMLElement;
  #rows = new Map<string, HTMLTableRowElement>();

  /** @param columns the first one holds the row headers. */
  constructor(place: HTMLElement, columns: readonly Column<Row>[]) {
    this.#columns = columns;
    const head = columns.map((column) =>
      make('th', { scope: 'col', class: cssClassOf(column) }, column.title),
    );
    this.#table = make(
      'table',
      { class: 'live', hidden: '' },
      make('thead', {}, make('tr', {}, ...head)),
      this.#body,
    );
    place.append(this.#table);
  }

  show(rows: readonly Row[]): void {
    this.#rows = new Map(
      rows.map((row) => {
        // The runs of a batch share its name.
        const key = `${row.encodedName}/${row.run ?? ''}`;
        const element = this.#rows.get(key) ?? this.#newRow();
        for (const [at, column] of this.#columns.entries())
          showCell(element.cells[at] as HTMLElement, column.cell(row));
        return [key, element];
      }),
    );
    setChildren(this.#body, [...this.#rows.values()]);
    this.#table.hidden = rows.length === 0;
  }

  #newRow(): HTMLTableRowElement {
    const cells = this.#columns.map((column, at) =>
      at === 0
        ? make('th', { scope: 'row' })
        : make('td', { class: cssClassOf(column), 'data-title': column.title }),
    );
    return make('tr', {}, ...cells);
  }
}

function cssClassOf({ isNumeric }: { readonly isNumeric?: boolean }): string {
  return isNumeric ? 'number' : '';
}

function showCell(place: HTMLElement, { text, href, detail = '', tone }: Cell): void {
  const tag = href === undefined ? 'span' : 'a';
  if (place.firstElementChild?.localName !== tag) place.replaceChildren(make(tag), make('small'));
  const [main, second] = [...place.children] as [Element, Element];
  if (href !== undefined) main.setAttribute('href', href);
  setText(main, text);
  setText(second, detail);
  place.dataset.tone = tone ?? '';
}
