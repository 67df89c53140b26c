import type { Cursor } from '@smalti/core';

type Work<Answer> = () => Promise<Answer>;

/** Makes a span of each command, and of each query, with what became of it. */
export interface KvTracer {
  /** Of the program itself: the span that is active there is above it. */
  ofProgram<Answer extends { readonly at: Cursor }>(operation: string, work: Work<Answer>): Promise<Answer>;
  /** Of a request over HTTP with that header `traceparent`. Without one it is part of no trace, and gets no span. */
  ofRequest<Answer extends { readonly at: Cursor }>(
    operation: string,
    header: string | undefined,
    work: Work<Answer>,
  ): Promise<Answer>;
}
