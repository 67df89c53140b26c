/** A route of the HTTP API, as the reference describes it. */
export interface HttpRoute {
  readonly method: 'GET' | 'PUT' | 'POST' | 'DELETE';
  readonly path: string;
  /** The credential that the route needs: none, the password if the node has one, or the admin token. */
  readonly needs: 'nothing' | 'password' | 'token';
  readonly answer: string;
}

/** All routes except the dashboard's internal ones. A test compares this list with the served routes. */
export const HTTP_ROUTES: readonly HttpRoute[] = [
  {
    method: 'GET',
    path: '/',
    needs: 'password',
    answer: 'The page of the node, to a browser. Others get 404 with the paths that there are.',
  },
  {
    method: 'GET',
    path: '/kv/{key}',
    needs: 'password',
    answer:
      '200 with the value and its [ETag](#conditional-requests), 404 `KEY_NOT_FOUND`, or 409 `WRONG_TYPE` for a collection. The value is the newest that was acknowledged anywhere. With `?consistency=weak` it is what this node has, with `?maxAge=MS` the same if that is known to be no older.',
  },
  {
    method: 'PUT',
    path: '/kv/{key}',
    needs: 'password',
    answer: '204 with the new ETag once the body is stored as the value.',
  },
  {
    method: 'DELETE',
    path: '/kv/{key}',
    needs: 'password',
    answer: '204, or 404 `KEY_NOT_FOUND`.',
  },
  {
    method: 'POST',
    path: '/sessions',
    needs: 'password',
    answer: '201 with the name of a new client session, for writes that count once.',
  },
  {
    method: 'GET',
    path: '/healthz',
    needs: 'nothing',
    answer: '200 while the process is alive.',
  },
  {
    method: 'GET',
    path: '/readyz',
    needs: 'nothing',
    answer:
      '200 while the node leads or follows a leader, once it has applied what was committed before; else 503. Also 200 with `"status":"waiting"` while a new group waits for nodes that do not answer at all.',
  },
  {
    method: 'GET',
    path: '/status',
    needs: 'password',
    answer:
      'The status of the node, with a digest of its state, for which a large state is looked through: `?digest=none` leaves that out, for those who ask often. `?digest=INDEX` waits for that index, up to `&timeout=MS`, and has a digest of the state there, which is the same on all nodes; 410 `INDEX_PASSED` comes too late.',
  },
  {
    method: 'GET',
    path: '/metrics',
    needs: 'password',
    answer: 'The [metrics](metrics.md) of the node, for Prometheus.',
  },
  {
    method: 'GET',
    path: '/events',
    needs: 'password',
    answer:
      'What happens on the node from now on: a JSON object a line, or an event stream if the request accepts `text/event-stream`.',
  },
  {
    method: 'GET',
    path: '/audit',
    needs: 'token',
    answer:
      'Who has changed the members or the leader, skipped, restored or recovered through this node: `entries`, the newest last, with `time`, `node`, `order`, `detail`, `by` and `outcome`.',
  },
  {
    method: 'GET',
    path: '/admin/members',
    needs: 'password',
    answer:
      'The members, as this node knows them. Whether each is `heard`, since when (`heardMs`), and what is on its disk (`match`, `lag`) is what the leader says, whichever node is asked, or what this node knows itself if the leader does not answer.',
  },
  {
    method: 'POST',
    path: '/admin/members',
    needs: 'token',
    answer:
      'Adds a node as a learner: `{"id", "incarnation"?, "address"?, "preference"?}`. What is left out is what this node knows.',
  },
  {
    method: 'DELETE',
    path: '/admin/members/{ids}',
    needs: 'token',
    answer:
      'Removes one member, or several with commas between them as one change. `strangers` are names that this node did not know as members.',
  },
  {
    method: 'POST',
    path: '/admin/members/{ids}/promote',
    needs: 'token',
    answer: 'Makes learners voters.',
  },
  {
    method: 'POST',
    path: '/admin/members/{ids}/demote',
    needs: 'token',
    answer: 'Makes voters learners.',
  },
  {
    method: 'POST',
    path: '/admin/transfer',
    needs: 'token',
    answer: 'Hands leadership over: to `?to=ID`, or to the voter that is best prepared.',
  },
  {
    method: 'POST',
    path: '/admin/skip/{index}',
    needs: 'token',
    answer: 'Has no node apply the command in that entry. The body is `{"reason"}`.',
  },
  {
    method: 'POST',
    path: '/admin/checkpoint',
    needs: 'token',
    answer: 'Has the group take a checkpoint now. `checkpoint` has its `marker` and its `bytes`.',
  },
  {
    method: 'GET',
    path: '/admin/backup',
    needs: 'token',
    answer:
      'A [backup](backup.md#over-http) with everything that was acknowledged before the request. Without a majority it is an older one, with `smalti-stale: true` and `smalti-age-ms`.',
  },
];
