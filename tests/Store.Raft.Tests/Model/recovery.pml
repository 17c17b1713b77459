/*
 * A model of Raft with recovery after log loss (store/docs/design/recovery.md). RecoveryModelTests checks it.
 * To read a counterexample, copy this file to an empty directory and run:
 *
 *     spin -DNO_FLOOR_IN_VOTES -run recovery.pml
 *     spin -DNO_FLOOR_IN_VOTES -t -B recovery.pml
 *
 * A NO_... switch removes one rule. A REACH_... switch reports a desirable state as an error, to show that it occurs.
 *
 * The network delays, loses, duplicates and reorders messages. It is represented without queues:
 *
 * - A term or an append that has been sent can reach any member at any later time, any number of times.
 * - A vote request or recovery request can arrive for as long as its sender waits for responses. If it arrives later,
 *   or if the response is lost, only its term has an effect. The model omits the vote that such a request would use up.
 * - A response is added to the recipient's `responders` when it is sent, and is delivered in a later step. It stays
 *   there when its sender loses its log. It is discarded when the recipient leaves the term or the round.
 *
 * There are no timers: any intact member can campaign at any time. This also covers a leader that steps down and the
 * restart of an intact member. Disk writes are synchronous, and the membership is fixed.
 */

/* Bounds. CAMPAIGNS, LOSSES and RESTARTS are totals for the cluster. */
#ifndef VOTERS
#define VOTERS 3
#endif
#ifndef TERMS
#define TERMS 4
#endif
#ifndef ENTRIES_PER_TERM
#define ENTRIES_PER_TERM 1
#endif
#ifndef CAMPAIGNS
#define CAMPAIGNS 2
#endif
#ifndef LOSSES
#define LOSSES 1
#endif
#ifndef RESTARTS
#define RESTARTS 0
#endif
#if VOTERS < 3 || VOTERS > 5 || TERMS * ENTRIES_PER_TERM > 14
#error The bounds do not fit the types of the variables.
#endif

/* The rules of the protocol. */
#if defined(NO_FENCE_MARGIN)
#define FENCE_MARGIN 0
#elif defined(NO_SECOND_FENCE_INCREMENT)
#define FENCE_MARGIN 1
#else
#define FENCE_MARGIN 2
#endif

#ifdef NO_RECOVERY_QUORUM
#define RECOVERY_QUORUM (QUORUM - 1)
#else
#define RECOVERY_QUORUM QUORUM
#endif

#ifdef NO_SILENCE_IN_ROUNDS
#define Participates(i) true
#else
#define Participates(i) (!InRound(i))
#endif

#ifdef NO_CAMPAIGN_BAN
#define CanCampaign(i) (!InRound(i))
#else
#define CanCampaign(i) IsIntact(i)
#endif

#ifdef NO_RESPONSE_BAN
#define CanRespond(i) true
#else
#define CanRespond(i) IsIntact(i)
#endif

#ifdef NO_FLOOR_IN_VOTES
#define IsUpToDate(i, candidate) (log[candidate] >= log[i])
#else
#define IsUpToDate(i, candidate) (log[candidate] >= log[i] && log[candidate] >= floor[i])
#endif

#ifdef NO_CATCH_UP
#define HasCaughtUp(i) true
#else
#define HasCaughtUp(i) (log[i] >= floor[i])
#endif

/*
 * A pre-vote for term t + 1 moves the voter to term t, which is a LearnTerm step. Every member that has ever taken part
 * in term t or later counts as a grant, even after a log loss. The code also compares the logs, so it grants fewer.
 */
#ifdef NO_PRE_VOTE_TERM
#define GrantedPreVote(i, t) (i < VOTERS)
#else
#define GrantedPreVote(i, t) (i < VOTERS && peakTerm[i % VOTERS] >= t)
#endif

#define QUORUM (VOTERS / 2 + 1)
#define Bit(n) (1 << (n))
#define Has(set, n) (((set) >> (n)) & 1)
#define Count(set) (Has(set, 0) + Has(set, 1) + Has(set, 2) + Has(set, 3) + Has(set, 4))
#define Contains(set, subset) (((set) & (subset)) == (subset))
#define Max(a, b) ((a) > (b) -> (a) : (b))
#define PreVotes(t) \
    (GrantedPreVote(0, t) + GrantedPreVote(1, t) + GrantedPreVote(2, t) + GrantedPreVote(3, t) + GrantedPreVote(4, t))

/*
 * A log is a set of entries, in which each term owns ENTRIES_PER_TERM bits. With two entries per term, 01 00 11 has two
 * entries of term 1 and one of term 3. Logs with the same last entry are equal, so >= implements LogEnd.Covers.
 */
#define FirstEntry(t) (((t) - 1) * ENTRIES_PER_TERM)
#define TermOf(entry) ((entry) / ENTRIES_PER_TERM + 1)
#define UpTo(entries, entry) ((entries) & (Bit((entry) + 1) - 1))

/* The last three roles are the steps of recovery. */
#define FOLLOWER 0
#define CANDIDATE 1
#define LEADER 2
#define CATCHING_UP 3
#define FIRST_ROUND 4
#define LATER_ROUND 5
#define IsIntact(i) (role[i] <= LEADER)
#define InRound(i) (role[i] >= FIRST_ROUND)
#define Fence(i) (reportedTerm[i] + FENCE_MARGIN)

/* The members. A variable is zero while the role does not use it, so that equivalent states are equal. */
byte role[VOTERS];
byte term[VOTERS];
byte hasVoted[VOTERS];
short log[VOTERS];
short floor[VOTERS];            /* The most up-to-date log that was reported in the last round. */
byte reportedTerm[VOTERS];      /* The highest term that was reported in the first round, until the last ends. */
byte pendingEntry[VOTERS];      /* The entry for which a leader counts acknowledgments. */

/* The network. */
byte responders[VOTERS];        /* The senders of the votes, acknowledgments or recovery responses for this member. */
byte peakTerm[VOTERS];          /* The highest term in which the member could have granted a pre-vote. */
short sentTerms;
short leaderLog[TERMS + 1];     /* The log of each term's leader. Every prefix is an append in transit. */
#ifdef NO_NONCE
byte staleTerm[VOTERS];         /* Duplicates of the responses in the member's last completed round. */
short staleFloor[VOTERS];
#endif

/* History, for the properties and the bounds. */
short committed;                /* The entries that were committed in their own term. Each implies its predecessors. */
byte campaigns, losses, restarts;
#ifdef CHECK_FENCE
byte lastElection;
byte electionBeforeLoss[VOTERS];
#endif
#if defined(REACH_RECOVERED_HELPS) || defined(REACH_SECOND_RECOVERY)
#define TRACK_RECOVERIES
byte recoveries[VOTERS];        /* Counts only the recoveries whose floor had a committed entry. */
byte voteTermAfterRecovery[VOTERS];
#endif

/* The parameters of a step: the member that acts, the sender of a request, a term and an entry. */
byte m, peer, t, e;

/* Temporary variables, which are not part of the state. */
hidden int i, j, k, saved, rank[VOTERS];
hidden byte name[5] = { 'A', 'B', 'C', 'D', 'E' };

/* The name of the property appears in the report of a violation. */
hidden byte OneLeaderPerTerm, LeaderCompleteness, CommittedEntryIsKept, FenceExceedsElections, TermIsRestored, Reached;
#define Check(property, condition) property = (condition); assert(property)
#define Reach(condition) Check(Reached, !(condition))

/* Runs a statement if a condition holds. */
#define When(condition, statement) if :: (condition) -> statement :: else fi

inline Become(newRole) {
    role[m] = newRole;
    responders[m] = 0;
    reportedTerm[m] = 0;
    pendingEntry[m] = 0
}

/* RaftNode.BecomeFollower, for a later term. */
inline EnterTerm(newTerm) {
    if
    :: newTerm > term[m] ->
        term[m] = newTerm;
        hasVoted[m] = false;
        When(IsIntact(m), Become(FOLLOWER))
    :: else
    fi
}

/* A leader has every entry that is committed in an earlier term, even if the commit happens after its election. */
inline CheckLeaders() {
    for (i : 1 .. TERMS) {
        Check(LeaderCompleteness, leaderLog[i] == 0 || Contains(leaderLog[i], UpTo(committed, FirstEntry(i))))
    }
}

/* ---- Raft ---- */

/* Any message that only changes the term: a pre-vote, a heartbeat, a rejection, or a request with a lost response. */
inline LearnTerm() {
    printf("%c enters term %d\n", name[m], t);
    EnterTerm(t)
}

/* RaftNode.BecomeCandidate, after a pre-vote or a TimeoutNow message from the leader of the current term. */
#define MayCampaign \
    (CanCampaign(m) && campaigns < CAMPAIGNS && term[m] < TERMS && (PreVotes(term[m]) >= QUORUM || leaderLog[term[m]]))
inline Campaign() {
    campaigns++;
    term[m]++;
    hasVoted[m] = true;
    Become(CANDIDATE);
    responders[m] = Bit(m);
    sentTerms = sentTerms | Bit(term[m]);
#ifdef CHECK_FENCE
    lastElection = Max(lastElection, term[m]);
#endif
    printf("%c campaigns in term %d\n", name[m], term[m])
}

/* RaftNode.OnRequestVote. A response beyond the quorum is equivalent to a lost one. */
#define Awaits(i, quorum) (!Has(responders[i], m) && Count(responders[i]) < quorum)
#define MayVote(i) \
    (role[i] == CANDIDATE && Participates(m) && Awaits(i, QUORUM) && IsUpToDate(m, i) \
        && (term[i] > term[m] || (term[i] == term[m] && !hasVoted[m])))
inline Vote() {
    printf("%c votes for %c in term %d\n", name[m], name[peer], term[peer]);
    EnterTerm(term[peer]);
    hasVoted[m] = true;
#ifdef REACH_RECOVERED_HELPS
    When(recoveries[m] > 0, voteTermAfterRecovery[m] = term[m]);
#endif
    responders[peer] = responders[peer] | Bit(m)
}

inline AppendAsLeader(entry) {
    log[m] = log[m] | Bit(entry);
    leaderLog[term[m]] = log[m]
}

inline AwaitAcknowledgments(entry) {
    pendingEntry[m] = entry;
    responders[m] = Bit(m)
}

/* Candidate.Count and Leader.Enter: the votes arrive, and the leader appends its no-op entry. */
inline Win() {
    printf("%c becomes the leader of term %d\n", name[m], term[m]);
    Check(OneLeaderPerTerm, leaderLog[term[m]] == 0);
#ifdef REACH_LATE_VOTE
    for (i : 0 .. VOTERS - 1) { Reach(Has(responders[m], i) && InRound(i)) }
#endif
    Become(LEADER);
    AppendAsLeader(FirstEntry(term[m]));
    AwaitAcknowledgments(FirstEntry(term[m]));
    CheckLeaders()
}

/*
 * Leader.Propose. The leader counts acknowledgments for one entry at a time, and the search tries each choice. This is
 * sufficient because a violation involves one committed entry, and no step depends on the commit index.
 */
#define MayPropose (role[m] == LEADER && !Has(log[m], FirstEntry(term[m] + 1) - 1))
inline Propose() {
    e = FirstEntry(term[m]) + Count(log[m] >> FirstEntry(term[m]));
    printf("%c appends entry %d\n", name[m], e);
    AppendAsLeader(e)
}

/* RaftNode.HandleAppend, for the log of the leader of term t up to entry e. That leader may have lost its log since. */
inline Append() {
    printf("%c accepts the log of term %d up to entry %d\n", name[m], t, e);
    EnterTerm(t);
    When(role[m] == CANDIDATE, Become(FOLLOWER));
    Check(CommittedEntryIsKept, Contains(UpTo(leaderLog[t], e), log[m] & committed));
    log[m] = UpTo(leaderLog[t], e)
}

/* The response to an append that the member has stored. */
#define MayAcknowledge(i) \
    (role[i] == LEADER && responders[i] && Participates(m) && Awaits(i, QUORUM) && term[m] == term[i] \
        && Has(log[m], pendingEntry[i]))
inline Acknowledge() {
    printf("%c acknowledges entry %d\n", name[m], pendingEntry[peer]);
    responders[peer] = responders[peer] | Bit(m)
}

/* Leader.AdvanceCommit: the acknowledgments arrive. */
inline Commit() {
    printf("%c commits entry %d\n", name[m], pendingEntry[m]);
#ifdef REACH_LATE_ACKNOWLEDGMENT
    for (i : 0 .. VOTERS - 1) { Reach(Has(responders[m], i) && InRound(i)) }
#endif
#ifdef REACH_RECOVERED_HELPS
    for (i : 0 .. VOTERS - 1) { Reach(Has(responders[m], i) && voteTermAfterRecovery[i] == term[m]) }
#endif
    committed = committed | Bit(pendingEntry[m]);
    Become(LEADER);
    CheckLeaders()
}

/* ---- Recovery ---- */

/* RaftNode.BeginRecovery. The new nonce excludes the responses that are in transit. */
inline BeginRecovery() {
    Become(FIRST_ROUND);
    floor[m] = 0
}

/* The new log starts at the last entry in the database, and in the term of that entry. Any prefix may remain. */
inline LoseLog(remainingLog, remainingTerm) {
    losses++;
    log[m] = remainingLog;
    term[m] = remainingTerm;
    hasVoted[m] = false;
#ifdef CHECK_FENCE
    electionBeforeLoss[m] = lastElection;
#endif
    printf("%c loses its log and returns to term %d\n", name[m], term[m]);
    BeginRecovery()
}

/* The term, the vote, the log and HardState.Recovering survive a restart. The floor does not. */
inline Restart() {
    printf("%c restarts\n", name[m]);
    restarts++;
    BeginRecovery();
#ifdef NO_DURABLE_MARKER
    Become(FOLLOWER)
#endif
}

/* RaftNode.OnRecoveryRequest. With fixed voters, RecoveryRound.Record selects the best log of the first quorum. */
#define MayRespond(i) (InRound(i) && i != m && CanRespond(m) && Awaits(i, RECOVERY_QUORUM))
inline Respond() {
    if
    :: role[peer] == FIRST_ROUND ->
        reportedTerm[peer] = Max(reportedTerm[peer], term[m])
    :: else ->
#ifndef NO_FENCING
        EnterTerm(term[peer]);
#endif
        When(term[peer] >= Fence(peer), floor[peer] = Max(floor[peer], log[m]))
    fi;
    printf("%c responds to %c with term %d and log %d\n", name[m], name[peer], term[m], log[m]);
    responders[peer] = responders[peer] | Bit(m)
}

/* RaftNode.BeginRecoveryRound. */
inline BeginRound(roundTerm) {
    EnterTerm(roundTerm);
    sentTerms = sentTerms | (Bit(term[m]) & ~1);
    role[m] = LATER_ROUND;
    responders[m] = 0
}

/* RaftNode.StepInRecoveryRound: the responses arrive. */
#define MayFinishRound (InRound(m) && Count(responders[m]) >= RECOVERY_QUORUM && Fence(m) <= TERMS)
inline FinishRound() {
    if
    :: role[m] == FIRST_ROUND ->
        printf("%c selects fence term %d\n", name[m], Fence(m));
#ifdef CHECK_FENCE
        /*
         * The first claim of the safety argument. It implies that a member never campaigns twice in a term, which
         * justifies discarding the votes and acknowledgments that were addressed to it before the loss.
         */
        Check(FenceExceedsElections, Fence(m) > electionBeforeLoss[m]);
        Check(TermIsRestored, Fence(m) >= peakTerm[m]);
        electionBeforeLoss[m] = 0;
#endif
#ifdef NO_CONSECUTIVE_TERMS
        BeginRound(Fence(m))
#else
        BeginRound(reportedTerm[m])
#endif
    :: role[m] == LATER_ROUND && term[m] < Fence(m) ->
        t = term[m] + 1;
        BeginRound(t)
    :: else ->
        printf("%c selects floor %d\n", name[m], floor[m]);
#ifdef NO_NONCE
        staleTerm[m] = term[m];
        staleFloor[m] = floor[m];
#endif
        Become(CATCHING_UP)
    fi
}

#ifdef NO_NONCE
inline AcceptStaleResponses() {
    printf("%c accepts the responses to an earlier round\n", name[m]);
    responders[m] = Bit(VOTERS) - 1 - Bit(m);
    if
    :: role[m] == FIRST_ROUND -> reportedTerm[m] = staleTerm[m]
    :: else -> floor[m] = staleFloor[m]
    fi
}
#endif

/* RaftNode.FinishRecoveryIfCaughtUp. */
inline FinishRecovery() {
    printf("%c has recovered\n", name[m]);
#ifdef TRACK_RECOVERIES
    When(floor[m] & committed, recoveries[m]++);
#endif
#ifdef REACH_SECOND_RECOVERY
    Reach(recoveries[m] == 2);
#endif
    floor[m] = 0;
    Become(FOLLOWER)
}

/* ---- Search ---- */

/* After the last campaign, no step reads a pre-vote, or a vote in a term that has no candidate. */
inline ClearUnusedVotes() {
    saved = 0;
    for (i : 0 .. VOTERS - 1) { saved = saved | ((role[i] == CANDIDATE) << term[i]) }
    for (i : 0 .. VOTERS - 1) {
        peakTerm[i] = 0;
        hasVoted[i] = hasVoted[i] && Has(saved, term[i])
    }
}

#define Swap(array) saved = array[j]; array[j] = array[j - 1]; array[j - 1] = saved

/* Renumbers members j - 1 and j. Every array that is indexed by member must be listed here. */
inline SwapMembers() {
    Swap(role); Swap(term); Swap(hasVoted); Swap(log); Swap(floor); Swap(reportedTerm); Swap(pendingEntry);
    Swap(responders); Swap(peakTerm); Swap(rank); Swap(name);
#ifdef NO_NONCE
    Swap(staleTerm); Swap(staleFloor);
#endif
#ifdef CHECK_FENCE
    Swap(electionBeforeLoss);
#endif
#ifdef TRACK_RECOVERIES
    Swap(recoveries); Swap(voteTermAfterRecovery);
#endif
    for (k : 0 .. VOTERS - 1) {
        When(Has(responders[k], j) != Has(responders[k], j - 1), responders[k] = responders[k] ^ (Bit(j) | Bit(j - 1)))
    }
}

/* Members are interchangeable, so sorting them merges symmetric states. The order affects only the number of states. */
inline SortMembers() {
    for (i : 0 .. VOTERS - 1) {
        rank[i] = (role[i] << 28) | (term[i] << 24) | (log[i] << 10) | (hasVoted[i] << 9);
        for (k : 0 .. VOTERS - 1) { rank[i] = rank[i] + (Has(responders[k], i) << role[k]) }
    }
    for (i : 1 .. VOTERS - 1) {
        j = i;
        do
        :: j > 0 && rank[j] > rank[j - 1] -> SwapMembers(); j--
        :: else -> break
        od
    }
}

/* Chooses any member that satisfies a predicate. */
#define Option(variable, predicate, n) :: n < VOTERS && predicate(n % VOTERS) -> variable = n
#define Choose(variable, predicate) \
    if Option(variable, predicate, 0) Option(variable, predicate, 1) Option(variable, predicate, 2) \
       Option(variable, predicate, 3) Option(variable, predicate, 4) fi
#define Any(i) true

/* Chooses any element of a set that is not below the variable's current value. Such an element must exist. */
inline ChooseElement(variable, set) {
    do
    :: Has(set, variable) -> break
    :: (set) >> (variable + 1) -> variable++
    od;
    skip    /* A break must not jump into a d_step. */
}

/* Each iteration is one step of one member. Spin stores only the states between iterations. */
active proctype Cluster() {
    do
    :: atomic {
        Choose(m, Any);
        if
        :: d_step { role[m] == CANDIDATE && Count(responders[m]) >= QUORUM -> Win(); skip }
        :: d_step { role[m] == LEADER && Count(responders[m]) >= QUORUM -> Commit(); skip }
        :: d_step { MayFinishRound -> FinishRound() }
        :: Choose(peer, MayVote); d_step { Vote() }
        :: Choose(peer, MayAcknowledge); d_step { Acknowledge() }
        :: Choose(peer, MayRespond); d_step { Respond() }
        :: Participates(m) && (sentTerms >> term[m]) ->
            t = term[m];
            ChooseElement(t, sentTerms);
            if
            :: leaderLog[t] & ~log[m] -> ChooseElement(e, leaderLog[t] & ~log[m]); d_step { Append() }
            :: d_step { t > term[m] -> LearnTerm() }
            :: else -> goto done
            fi
        :: d_step { MayPropose -> Propose() }
        :: d_step { MayPropose -> Propose(); AwaitAcknowledgments(e) }
        :: d_step { losses < LOSSES -> LoseLog(0, 0) }
        :: losses < LOSSES && log[m] -> ChooseElement(e, log[m]); d_step { LoseLog(UpTo(log[m], e), TermOf(e)) }
        :: d_step { restarts < RESTARTS && !IsIntact(m) -> Restart() }
        :: d_step { MayCampaign -> Campaign() }
#ifdef NO_NONCE
        :: d_step { InRound(m) && staleTerm[m] > 0 && responders[m] == 0 -> AcceptStaleResponses() }
#endif
        :: else -> goto done
        fi;
        d_step {
            When(role[m] == CATCHING_UP && HasCaughtUp(m), FinishRecovery());
            When(Participates(m), peakTerm[m] = Max(peakTerm[m], term[m]));
            When(campaigns > 0 && campaigns == CAMPAIGNS, ClearUnusedVotes());
            SortMembers();
            skip
        }
done:
        m = 0; peer = 0; t = 0; e = 0
    }
    od
}
