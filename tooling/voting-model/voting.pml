/*
 * Smalti's voting rules: doubtful votes, unanimous elections, incarnations and joint configurations. Names in comments refer to
 * packages/raft/src/engine. docs/internals/voting-model.md lists the assumptions and what is left out.
 *
 * src/searches.ts defines the bounds, and the NO_... macros. Each of those removes one rule or assumption if it is 1.
 *
 * A request and its handling are one step. The reply is recorded at once, but its receiver acts on it in a later step, or never. That
 * stands for delayed and lost replies. A set of nodes is a bit mask.
 */

#define ALL ((1 << NODES) - 1)
#define HAS(set, n) ((set) >> (n) & 1)
#define SIZE(set) (HAS(set, 0) + HAS(set, 1) + HAS(set, 2) + HAS(set, 3))
#define EACH(i) for (i : 0 .. NODES - 1)

/* An entry holds its term and the configuration that is in force after it. */
#define ENTRY(t, configuration) ((t) << 12 | (configuration))
#define CONFIGURATION(voters, outgoing, learners) ((voters) | (outgoing) << 4 | (learners) << 8)
#define TERM(e) ((e) >> 12)
#define CONFIGURATION_OF(e) ((e) & 4095)
#define VOTERS(e) ((e) & 15)
#define OUTGOING(e) ((e) >> 4 & 15)
#define LEARNERS(e) ((e) >> 8 & 15)
#define ALL_VOTERS(e) (VOTERS(e) | OUTGOING(e))
#define BASE ENTRY(1, CONFIGURATION(FIRST_VOTERS, 0, FIRST_LEARNERS))

#define FOLLOWER 0
#define CANDIDATE 1
#define LEADER 2

typedef Disk { short log[ENTRIES + 1]; byte last; byte term; byte vote; bool doubt }
typedef Memory {
  byte role;
  byte granted; byte sure;  /* Candidate: the granted votes, and those among them that are not doubtful. */
  byte match[NODES];        /* Leader: the acknowledgements that can still advance the commit index. */
  byte commit; bool ready;  /* Leader: the commit index, and whether an entry of this term is committed. */
  byte doubtEnds            /* Follower: 1 + the index at which the doubt ends, or 0. */
}
Disk disk[NODES];
Memory mem[NODES];
/*
 * Damage spares the entries up to `synced`: the node had committed them when it appended its newest configuration, so they are not in the
 * last batch of its WAL. `syncedBefore` applies instead if that configuration never reaches the disk.
 */
byte synced[NODES], syncedBefore[NODES];
byte absent = WIPES << (NODES - 1);  /* The incarnation that does not exist yet, or no longer exists. */
byte changes, damages;

/* One node's directory may be copied, and later restored from that copy. */
#define COPIED 1
#define RESTORED 2
#define RECOVERED 3
Disk copy, blank;
byte phase, copied;
byte knowers;               /* The peers that remember a generation which the copy lacks. */
byte connected;             /* The peers that have connected since the restored node started. */
#define IS_RESTORED(n) (phase == RESTORED && copied == n)
#define LINKED(n, p) (n != p && !HAS(absent, n) && !HAS(absent, p) \
  && (!IS_RESTORED(n) || HAS(connected, p)) && (!IS_RESTORED(p) || HAS(connected, n)))

/* The committed entries. Only the assertions and the assumptions read them. */
Disk history;
#define committed history.last
bool excluded;              /* True if this run has broken an assumption, which ends it. */

byte i, j, k, holders, yes; /* Scratch variables, which are 0 between steps. */
#define STEP(guard, body) d_step { !excluded && (guard) -> body; i = 0; j = 0; k = 0; yes = 0 }

#define CHECK(name) if :: !yes -> printf("violated: %e\n", name); assert(false) :: else fi
mtype = { leaderHasCommittedEntries, oneElectionPerTerm, commitsAgree, someNodeCanWin };

#define LAST(n) disk[n].log[disk[n].last]
#define LEADS(n) (mem[n].role == LEADER)
#define HOLDS_HISTORY(n) (disk[n].log[committed] == history.log[committed])

/* hasQuorum */
#define MAJORITY(members, set) ((members) == 0 || 2 * SIZE((members) & (set)) > SIZE(members))
#define QUORUM(e, set, newOnly) (MAJORITY(VOTERS(e), set) && (newOnly || MAJORITY(OUTGOING(e), set)))
/* isDoubtful */
#define AWAITS_VOTERS(n) (!NO_AWAIT_VOTERS && IS_RESTORED(n) && (ALL_VOTERS(LAST(n)) & ~connected & ~(1 << n)))
#define DOUBTFUL(n) (disk[n].doubt || AWAITS_VOTERS(n))
/* nodesAskedForVotes */
#define NEEDED(n) (ALL_VOTERS(LAST(n)) \
  | (!NO_SOLE_VOTER && SIZE(VOTERS(LAST(n))) == 1 -> LEARNERS(LAST(n)) : 0) \
  | (!NO_WITNESS_VOTE && IS_RESTORED(n) -> knowers & connected : 0))
/* hasWon */
#define WINS(n, any, sure) (QUORUM(LAST(n), sure, NO_JOINT_ELECTION) || !NO_UNANIMITY && (NEEDED(n) & ~(any)) == 0)
/* isUpToDate */
#define UP_TO_DATE(n, p) (TERM(LAST(n)) > TERM(LAST(p)) || TERM(LAST(n)) == TERM(LAST(p)) && disk[n].last >= disk[p].last)

inline stepDown(n) {
  mem[n].role = FOLLOWER; mem[n].granted = 0; mem[n].sure = 0; mem[n].commit = 0; mem[n].ready = false;
  EACH(i) { mem[n].match[i] = 0 }
}

inline adoptTerm(node, newTerm) {
  if
  :: newTerm > disk[node].term -> disk[node].term = newTerm; disk[node].vote = 0; mem[node].doubtEnds = 0; stepDown(node)
  :: else
  fi
}

inline truncate(n, kept) {
  do
  :: disk[n].last > kept -> LAST(n) = 0; disk[n].last--
  :: else -> break
  od;
  skip
}

inline append(node, entry) { disk[node].log[disk[node].last + 1] = entry; disk[node].last++ }

inline restart(n) {
  stepDown(n); mem[n].doubtEnds = 0;
  connected = (IS_RESTORED(n) -> 0 : connected)
}

/* A node sends its newest generation before any vote or entry. */
inline sendGenerations(n, p) {
  knowers = knowers | (phase == COPIED && copied == n) << p | (phase == COPIED && copied == p) << n
}

/* endDoubt. The node then starts new generations, so the missing ones no longer prove a rollback. */
inline endDoubt(n) {
  disk[n].doubt = false; mem[n].doubtEnds = 0;
  if
  :: IS_RESTORED(n) && (knowers & connected) -> phase = RECOVERED; copied = 0; knowers = 0; connected = 0
  :: else
  fi
}

/* startElection and handleVoteStored */
inline campaign(n) {
  k = disk[n].term + 1; adoptTerm(n, k);
  disk[n].vote = n + 1; mem[n].role = CANDIDATE;
  mem[n].granted = 1 << n; mem[n].sure = (NO_OWN_DOUBT || !DOUBTFUL(n)) << n;
  printf("%d campaigns in term %d\n", n, k)
}

/* handleVote and handleVoteReply */
#define MAY_VOTE(p, n) (mem[n].role == CANDIDATE && HAS(NEEDED(n) & ~mem[n].granted, p) && LINKED(n, p) && UP_TO_DATE(n, p) \
  && (disk[p].term < disk[n].term || disk[p].term == disk[n].term && (disk[p].vote == 0 || disk[p].vote == n + 1)))
inline grantVote(p, n) {
  sendGenerations(n, p); adoptTerm(p, disk[n].term);
  disk[p].vote = n + 1;
  mem[n].granted = mem[n].granted | 1 << p; mem[n].sure = mem[n].sure | (NO_DOUBTFUL_VOTE || !DOUBTFUL(p)) << p;
  printf("%d votes for %d, doubtful: %d\n", p, n, DOUBTFUL(p))
}

/* becomeLeader */
inline lead(n) {
  printf("%d leads term %d\n", n, disk[n].term);
  yes = disk[n].term <= TERM(history.log[committed]) || HOLDS_HISTORY(n);
  CHECK(leaderHasCommittedEntries);
  yes = true;
  EACH(j) {
    yes = yes && !(LEADS(j) && disk[j].term == disk[n].term);
    for (k : 0 .. ENTRIES) { yes = yes && TERM(disk[j].log[k]) != disk[n].term }
  }
  CHECK(oneElectionPerTerm);
  stepDown(n); mem[n].role = LEADER; mem[n].doubtEnds = 0;
  if :: NO_LEADER_COMMIT -> endDoubt(n) :: else fi;
  if :: disk[n].last < ENTRIES -> append(n, ENTRY(disk[n].term, CONFIGURATION_OF(LAST(n)))) :: else fi
}

/* handleAppend, handleHeartbeat, recordLeaderLogEnd and followCommit. The leader n sends `count` entries, 0 or 1, that p lacks. */
#define MAY_FOLLOW(p, n) (LEADS(n) && disk[p].term <= disk[n].term && LINKED(n, p))
/* A leader's empty entry counts even if the bound on entries leaves no space for it. */
#define LOG_END(n) (disk[n].last + (TERM(LAST(n)) != disk[n].term))
inline follow(p, n, count) {
  sendGenerations(n, p); adoptTerm(p, disk[n].term); stepDown(p);
  do
  :: k < disk[n].last && TERM(disk[p].log[k + 1]) == TERM(disk[n].log[k + 1]) -> k++
  :: else -> break
  od;
  if :: count && k < disk[n].last -> truncate(p, k); k++; append(p, disk[n].log[k]) :: else fi;
  if :: k > mem[n].match[p] && k > mem[n].commit && TERM(disk[n].log[k]) == disk[n].term -> mem[n].match[p] = k :: else fi;
  printf("%d has the log of %d up to %d\n", p, n, k);
  if :: disk[p].doubt && mem[p].doubtEnds == 0 -> mem[p].doubtEnds = 1 + (NO_LOG_END -> mem[n].commit : LOG_END(n)) :: else fi;
  if
  :: disk[p].doubt && k + 1 >= mem[p].doubtEnds && (NO_FOLLOWER_COMMIT || mem[n].ready && mem[n].commit + 1 >= mem[p].doubtEnds) ->
    endDoubt(p); printf("%d is no longer in doubt\n", p)
  :: else
  fi
}

/*
 * Two assumptions about what a loss leaves of the committed entries, which are those of `source` up to `end`. One of the new voters keeps
 * the last entry. If an entry starts a change away from several voters, one of those voters keeps that entry.
 */
inline assumeKept(source, end) {
  for (i : 1 .. end) {
    holders = 0;
    EACH(j) { holders = holders | (disk[j].log[i] == source.log[i]) << j }
    yes = i < end || holders & (NO_NEW_VOTER_KEEPS -> ALL_VOTERS(source.log[i]) : VOTERS(source.log[i]));
    j = (NO_OLD_VOTER_KEEPS || OUTGOING(source.log[i - 1]) -> 0 : OUTGOING(source.log[i]));
    yes = yes && (SIZE(j) < 2 || holders & j);
    excluded = excluded || !yes && (damages > 0 || phase >= RESTORED)
  }
  holders = 0
}

/* advanceCommit, to the lowest index above the commit index that is of this term and that a quorum has acknowledged. */
inline advanceCommit(n) {
  k = mem[n].commit + 1;
  do :: k < disk[n].last && TERM(disk[n].log[k]) != disk[n].term -> k++ :: else -> break od;
  j = 1 << n;
  EACH(i) { j = j | (mem[n].match[i] >= k) << i }
  if
  :: TERM(disk[n].log[k]) == disk[n].term && QUORUM(LAST(n), j, NO_JOINT_COMMIT) ->
    printf("%d commits up to %d\n", n, k);
    assumeKept(disk[n], k);
    yes = true;
    for (i : 1 .. k) { yes = excluded || yes && (i > committed || history.log[i] == disk[n].log[i]); history.log[i] = disk[n].log[i] }
    CHECK(commitsAgree);
    committed = (k > committed -> k : committed);
    mem[n].commit = k; mem[n].ready = true;
    EACH(i) { mem[n].match[i] = (mem[n].match[i] > k -> mem[n].match[i] : 0) }
    if :: disk[n].doubt -> endDoubt(n) :: else fi
  :: else
  fi
}

/* beginChange with `force`, and handleConfigurationCommit. Without NO_OWN_TERM_FIRST, only a commit in this term settles a configuration. */
#define MAY_APPEND(n) (LEADS(n) && disk[n].last < ENTRIES && TERM(LAST(n)) == disk[n].term)
#define SETTLED(n) (mem[n].ready && CONFIGURATION_OF(disk[n].log[mem[n].commit]) == CONFIGURATION_OF(LAST(n)) \
  || NO_OWN_TERM_FIRST && HOLDS_HISTORY(n) && CONFIGURATION_OF(history.log[committed]) == CONFIGURATION_OF(LAST(n)))
#define MAY_CHANGE(n) (changes < CHANGES && MAY_APPEND(n) && !OUTGOING(LAST(n)) && (SETTLED(n) || NO_ONE_CHANGE && mem[n].ready))
#define IS_TARGET(n, voters, learners) (!(voters & learners) && CONFIGURATION(voters, 0, learners) != CONFIGURATION_OF(LAST(n)) \
  && (NO_LEARNER_FIRST || !(voters & ~VOTERS(LAST(n)) & ~LEARNERS(LAST(n)))))
inline configure(n, voters, outgoing, learners) {
  syncedBefore[n] = synced[n];
  synced[n] = (damages < DAMAGES && mem[n].commit > synced[n] -> mem[n].commit : synced[n]);
  append(n, ENTRY(disk[n].term, CONFIGURATION(voters, outgoing, learners)));
  printf("%d appends %d: voters %d, outgoing %d, learners %d\n",
    n, disk[n].last, VOTERS(LAST(n)), OUTGOING(LAST(n)), LEARNERS(LAST(n)))
}

/* WAL recovery drops a damaged batch, here the entries after k, and keeps the term and vote. */
inline damage(n) {
  damages++; truncate(n, k); disk[n].doubt = true; restart(n);
  if :: damages == DAMAGES -> EACH(i) { synced[i] = 0; syncedBefore[i] = 0 } :: else fi;
  printf("%d loses the entries after %d, and is in doubt\n", n, k);
  /* If all nodes are up, one of them must be able to win. The low bits of k are its votes, and the high bits those without doubt. */
  yes = absent != 0;
  EACH(i) {
    k = 0;
    EACH(j) { k = k | UP_TO_DATE(i, j) << j | (UP_TO_DATE(i, j) && !disk[j].doubt) << (j + 4) }
    yes = yes || WINS(i, k & 15, k >> 4)
  }
  CHECK(someNodeCanWin);
  assumeKept(history, committed)
}

inline assign(to, from) {
  for (i : 0 .. ENTRIES) { to.log[i] = from.log[i] }
  to.last = from.last; to.term = from.term; to.vote = from.vote; to.doubt = from.doubt
}

inline restore(n) {
  /* Assumption: among more than two nodes, n is not the sole voter in the copy or in any node's newest configuration. */
  yes = ALL_VOTERS(copy.log[copy.last]) == 1 << n;
  EACH(i) { yes = yes || ALL_VOTERS(LAST(i)) == 1 << n }
  excluded = !NO_SEVERAL_VOTERS && NODES > 2 && yes;
  assign(disk[n], copy); assign(copy, blank);
  phase = RESTORED; synced[n] = 0; syncedBefore[n] = 0; restart(n);
  printf("%d is restored from the copy\n", n);
  /*
   * Assumption: n was down until all campaigns had ended, and check-quorum had run without n. A ballot expires 3 * electionMaxMs after
   * its requests (ballotLifetimeMs). A leader steps down at most electionMinMs + electionMaxMs after its last contact with a quorum
   * (maxQuorumSilenceMs). Both bounds hold for a paused process too.
   */
  EACH(j) {
    k = 0;
    EACH(i) { k = k | (i != n && disk[i].term <= disk[j].term) << i }
    if :: !NO_SLOW_RESTORE && !(LEADS(j) && QUORUM(LAST(j), k, false)) -> stepDown(j) :: else fi
  }
  assumeKept(history, committed)
}

/* GenerationExchange.checkHello and handleRollback */
inline connect(n, p) {
  connected = connected | 1 << p;
  printf("%d connects to %d, reports a rollback: %d\n", p, n, HAS(knowers, p));
  if
  :: HAS(knowers, p) ->
    disk[n].doubt = true; mem[n].doubtEnds = 0; stepDown(n);
    if :: !NO_WITNESS_TERM -> adoptTerm(n, disk[p].term) :: else fi
  :: else
  fi
}

/* Assumption: all peers that can report the rollback of a sole voter connect before it campaigns. */
#define HAS_HEARD_WITNESSES(n) (NO_EARLY_WITNESSES || !IS_RESTORED(n) || SIZE(ALL_VOTERS(LAST(n))) > 1 || !(knowers & ~connected))

/* The node returns with an empty disk, as the incarnation that was absent so far. */
inline wipe(n) {
  restart(n); truncate(n, 0); disk[n].term = 1; disk[n].vote = 0; disk[n].doubt = false; synced[n] = 0; syncedBefore[n] = 0;
  absent = (NO_INCARNATION -> absent : 1 << n);
  printf("%d loses its disk\n", n)
}

#define WITH_PEER(p) \
  :: STEP(MAY_VOTE(p, self), grantVote(p, self)) \
  :: STEP(MAY_FOLLOW(p, self) && disk[p].log[disk[self].last] != LAST(self), follow(p, self, 1)) \
  :: STEP(MAY_FOLLOW(p, self) && disk[p].doubt, follow(p, self, 0)) \
  :: STEP(phase == COPIED && copied == self && self != p && !HAS(knowers, p), \
      sendGenerations(self, p); printf("%d stores a generation of %d\n", p, self)) \
  :: STEP(IS_RESTORED(self) && self != p && !HAS(connected, p), connect(self, p))

#define self (_pid - 1)
proctype Node() {
  do
  :: STEP(disk[self].term < TERMS && !HAS(absent, self) && HAS_HEARD_WITNESSES(self), campaign(self))
  :: STEP(mem[self].role == CANDIDATE && WINS(self, mem[self].granted, mem[self].sure), lead(self))
  :: STEP(LEADS(self) && mem[self].commit < disk[self].last, advanceCommit(self))
  WITH_PEER(0)
  WITH_PEER(1)
#if NODES > 2
  WITH_PEER(2)
#endif
#if NODES > 3
  WITH_PEER(3)
#endif
  :: STEP(COMMANDS && MAY_APPEND(self), append(self, LAST(self)); printf("%d appends %d: a command\n", self, disk[self].last))
  :: atomic {
      !excluded && MAY_CHANGE(self) -> select(j : 1 .. ALL); select(k : 0 .. ALL);
      STEP(true, if
      :: IS_TARGET(self, j, k) -> changes++; configure(self, j, (j == VOTERS(LAST(self)) -> 0 : VOTERS(LAST(self))), k)
      :: else
      fi)
    }
  :: STEP(MAY_APPEND(self) && OUTGOING(LAST(self)) && SETTLED(self), configure(self, VOTERS(LAST(self)), 0, LEARNERS(LAST(self))))

  /* A leader sends entries before they are on its own disk, so a crash can take those that it has not committed. */
  :: atomic {
      !excluded && LEADS(self) && disk[self].last > mem[self].commit && TERM(LAST(self)) == disk[self].term ->
      select(k : mem[self].commit .. disk[self].last - 1);
      STEP(true, if
      :: TERM(disk[self].log[k + 1]) == disk[self].term ->
        synced[self] = (CONFIGURATION_OF(disk[self].log[k]) == CONFIGURATION_OF(LAST(self)) -> synced[self] : syncedBefore[self]);
        truncate(self, k); restart(self); printf("%d crashes, with entries up to %d on disk\n", self, k)
      :: else
      fi)
    }
  :: STEP(IS_RESTORED(self) || NO_STORED_DOUBT && disk[self].doubt,
      restart(self); disk[self].doubt = disk[self].doubt && !NO_STORED_DOUBT; printf("%d restarts\n", self))
  :: atomic {
      !excluded && damages < DAMAGES && !HAS(absent, self) -> select(k : synced[self] .. disk[self].last);
      STEP(true, damage(self))
    }
  :: STEP(RESTORES && phase == 0, assign(copy, disk[self]); phase = COPIED; copied = self; printf("%d is copied\n", self))
  :: STEP(phase == COPIED && copied == self, restore(self))
  :: STEP(WIPES && self < NODES - 1 && absent == 1 << (NODES - 1), wipe(self))
  od
}

/* Node 0 leads term 1, and every node has the committed entry 0. */
init {
  atomic {
    EACH(i) { disk[i].log[0] = BASE; disk[i].term = 1; disk[i].vote = 1; run Node() }
    history.log[0] = BASE; mem[0].role = LEADER; mem[0].ready = true; i = 0
  }
}
