'use client';
import { useClient, useLive } from './hooks.tsx';

export function Loans({ initialData }: { initialData?: { book: string; isMine: boolean }[] }) {
  const { client } = useClient();
  const { data, error, isLoading } = useLive('onLoan', undefined, { initialData });
  if (isLoading) return <p>Loading…</p>;
  if (error) return <p role="alert">{error.message}</p>;
  return data.map(({ book, isMine }) => (
    <button key={book} type="button" disabled={!isMine} onClick={() => client?.commands.giveBack(book)}>
      Give back {book}
    </button>
  ));
}
