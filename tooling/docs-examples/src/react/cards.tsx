import { useMemo } from 'react';
import { client } from './client.ts';
import { pagedList } from './paged-list.ts';
import { useLive } from './use-live.ts';

export function Cards({ board }: { board: string }) {
  const list = useMemo(() => pagedList((cursors) => client.stores.cards({ board, ...cursors })), [board]);
  const { data, error, isLoading } = useLive(list);
  if (isLoading) return <p>Loading…</p>;
  if (error) return <p role="alert">{error.message}</p>;
  return (
    <>
      {data.rows.map(([id, card]) => (
        <p key={id}>{card.title}</p>
      ))}
      {data.loadMore && (
        <button type="button" onClick={data.loadMore}>
          More
        </button>
      )}
    </>
  );
}
