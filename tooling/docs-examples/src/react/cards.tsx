'use client';
import type { ListPage } from 'smalti/client';
import type { Card } from './boards.ts';
import { useList } from './hooks.ts';

export function Cards({ board, firstPage }: { board: string; firstPage?: ListPage<[string, Card]> }) {
  const { data, error, isLoading } = useList('cards', { board }, { initialData: firstPage });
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
