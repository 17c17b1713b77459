/*
 * A model of roles, epochs and fencing between clusters, as described in store/docs/design/sites.md.
 * RolesModelTests checks it. To read a counterexample, copy this file to an empty directory and run:
 *
 *     spin -DNO_CATCH_UP -run roles.pml
 *     spin -DNO_CATCH_UP -t -B roles.pml
 *
 * A NO_... switch removes one rule. A REACH_... switch reports a desirable state as an error, to show that it occurs.
 *
 * Each cluster is one state machine, because Raft hides its members. A cluster that is down or isolated takes no steps.
 *
 * - A fence or unfence request can arrive at any time after it was sent, and any number of times.
 * - A contact exchanges ranks in both directions, or loses its response.
 * - A pull or a copy is one step, because a link rejects the step if its state has changed since the request.
 * - Clocks may be skewed, but two forks never derive the same block of revisions from them.
 */

/* Bounds, as totals for all clusters. A fault is a forced promotion, a recovery, a restore, a salvage or an erasure. */
#ifndef CLUSTERS
#define CLUSTERS 2
#endif
#ifndef WRITES
#define WRITES 2
#endif
#ifndef ATTEMPTS
#define ATTEMPTS 1
#endif
#ifndef FAULTS
#define FAULTS 1
#endif
#if CLUSTERS < 2 || CLUSTERS > 3 || WRITES > 3 || ATTEMPTS > 3 || FAULTS > 3
#error The bounds do not fit the types of the variables.
#endif

#define EPOCHS (2 + ATTEMPTS + 2 * FAULTS)
#define BLOCK 8
#define NONE 0
#define NO_FORK 255

#define Bit(n) (1 << (n))
#define Has(set, n) (((set) & Bit(n)) != 0)
#define Min(a, b) ((a) < (b) -> (a) : (b))
#define Max(a, b) ((a) > (b) -> (a) : (b))
#define Others(i) (Bit(CLUSTERS) - 1 - Bit(i))

/* A rank orders by the block of the latest fork, then by the age of that fork, and then by the switchovers since. */
#define RankOf(block, id) ((block) * 64 + (15 - (id)) * 4)
#define BlockOf(rank) ((rank) / 64)

mtype = { Primary, Fenced, Superseded, Standby, Waiting };
mtype = { Fencing, CatchingUp, Canceling };

typedef Epoch {
    byte parent;
    byte origin;
    byte start;     /* The last revision that it shares with its parent. */
    short rank;
}

typedef Attempt {
    byte source;
    byte epoch;
    bool isCanceled;
}

typedef Cluster {
    mtype role;
    byte epoch;     /* NONE while the cluster is empty. */
    byte revision;
    byte data;      /* The set of writes that it contains. */
    short known;    /* The highest rank that it has seen. */
    byte awaited;   /* The clusters that must still respond before it stops waiting. */
    byte fence;     /* The attempt for which it is fenced. */
    byte canceled;  /* The attempts that can no longer fence it. */
    byte attempt;   /* Its own switchover. */
    mtype phase;
    byte final;     /* The revision at which the source was fenced. */
}

/* The last element is an earlier state of one cluster: a lagging member or a backup. */
#define SAVED CLUSTERS
Cluster c[CLUSTERS + 1];
byte savedFrom = SAVED;

Epoch epochs[EPOCHS];
Attempt attempts[ATTEMPTS + 1];
byte epochCount, attemptCount, writeCount, faultCount;
byte revisionOf[WRITES + 1], epochOf[WRITES + 1];
int usedBlocks;

/* Only the properties read these variables. */
bool wasForced;
short switchedEpochs;

hidden byte a, b, w, common, block, werePrimaries;
hidden byte OneClusterServes, ContactLeavesOnePrimary, SwitchoverKeepsWrites, RevisionsAreUnique, StandbyEqualsSource;
hidden byte PrimaryIsKept, NoFenceRemains, Reached;

#define Check(property, condition) property = (condition); assert(property)
#define When(condition, statements) if :: (condition) -> statements :: else -> skip fi
#define Count(Is) (Is(0) + Is(1) + (CLUSTERS > 2 && Is(2)))

#define Rank(i) epochs[c[i].epoch].rank
#define Origin(i) epochs[c[i].epoch].origin
#define IsPrimary(i) (c[i].role == Primary)
#define IsSwitching(i) (c[i].attempt != NONE)
#define OwnsEpoch(i) (IsPrimary(i) || c[i].role == Fenced)
#define CanFollow(i, j) (!OwnsEpoch(i) && c[i].role != Waiting && OwnsEpoch(j) && Rank(j) == c[i].known)

inline Assign(to, from) {
    c[to].role = c[from].role; c[to].epoch = c[from].epoch; c[to].revision = c[from].revision;
    c[to].data = c[from].data; c[to].known = c[from].known; c[to].fence = c[from].fence;
    c[to].canceled = c[from].canceled; c[to].attempt = c[from].attempt; c[to].phase = c[from].phase;
    c[to].final = c[from].final
}

inline EndAttempt(i) { c[i].attempt = NONE; c[i].phase = NONE; c[i].final = 0 }

inline Become(i, next) { c[i].role = next; c[i].fence = NONE; c[i].awaited = (next == Waiting -> Others(i) : 0) }

inline Clear(i) {
    Become(i, Standby);
    EndAttempt(i);
    c[i].epoch = NONE; c[i].revision = 0; c[i].data = 0; c[i].known = 0; c[i].canceled = 0
}

/* Epochs and ranks. */

inline StartEpoch(i, shared, newRank) {
    epochCount++;
    epochs[epochCount].parent = c[i].epoch;
    epochs[epochCount].origin = (c[i].epoch == NONE -> epochCount : Origin(i));
    epochs[epochCount].start = shared;
    epochs[epochCount].rank = newRank;
    c[i].epoch = epochCount;
    c[i].known = Max(c[i].known, Rank(i))
}

/* Sets `common` to the last revision that the epochs of two clusters have in common. */
inline FindFork(i, j) {
    a = c[i].epoch; b = c[j].epoch; common = NO_FORK;
    do
    :: a > b -> common = Min(common, epochs[a].start); a = epochs[a].parent
    :: b > a -> common = Min(common, epochs[b].start); b = epochs[b].parent
    :: else -> break
    od;
    skip
}

/* Promotes a cluster without the consent of a primary. An empty cluster that knows of no data skips no revisions. */
inline Fork(i, skew) {
    block = 0;
    if
    :: c[i].epoch != NONE || c[i].known != 0 ->
        block = Max(BlockOf(c[i].known), c[i].revision / BLOCK) + 1 + skew;
#ifndef NO_CLOCK
        do :: Has(usedBlocks, block) -> block++ :: else -> break od;
#endif
        usedBlocks = usedBlocks | Bit(block)
    :: else
    fi;
    StartEpoch(i, c[i].revision, RankOf(block, epochCount));
    c[i].revision = block * BLOCK;
    Become(i, Primary);
    EndAttempt(i)
}

#ifdef NO_TOTAL_ORDER
#define AreSiblings(i, j) (c[i].epoch != NONE && epochs[c[i].epoch].parent == epochs[c[j].epoch].parent)
#define Outranks(j, i) (c[j].known > c[i].known && !AreSiblings(i, j))
#else
#define Outranks(j, i) (c[j].known > c[i].known)
#endif

inline Learn(i, j) {
    if
    :: Outranks(j, i) ->
        c[i].known = c[j].known;
#ifndef NO_REPEATED_ROUND
        When(c[i].role == Waiting, c[i].awaited = Others(i));
#endif
        EndAttempt(i);
        When(OwnsEpoch(i), Become(i, Superseded))
    :: else
    fi
}

#if defined(NO_WAIT_FOR_SWITCHOVER)
#define MayBecomePrimary(j) (c[j].role == Waiting)
#elif defined(NO_WAIT_FOR_REPAIR)
#define MayBecomePrimary(j) (IsSwitching(j))
#else
#define MayBecomePrimary(j) (IsSwitching(j) || c[j].role == Waiting)
#endif

inline Contact(i, j) {
    printf("%d contacts %d\n", i, j);
    werePrimaries = IsPrimary(i) && IsPrimary(j);
#ifndef NO_RANK_IN_REQUEST
    Learn(j, i);
#endif
    Learn(i, j);
    Check(ContactLeavesOnePrimary, !werePrimaries || IsPrimary(i) != IsPrimary(j));
#ifndef NO_YIELDING
    When(c[i].role == Waiting && OwnsEpoch(j), Become(i, Superseded));
#endif
    When(!MayBecomePrimary(j), c[i].awaited = c[i].awaited & ~Bit(j))
}

/* No other cluster is the primary, or may become it. */
inline StopWaiting(i, skew) {
    printf("%d stops waiting\n", i);
    Check(PrimaryIsKept, faultCount > 1 || Count(IsPrimary) == 0);
    Fork(i, skew)
}

/* Data. */

inline Write(i) {
    c[i].revision++;
    printf("%d writes revision %d in epoch %d\n", i, c[i].revision, c[i].epoch);
    Check(SwitchoverKeepsWrites, !Has(switchedEpochs, c[i].epoch));
    for (w : 1 .. writeCount) {
        Check(RevisionsAreUnique, revisionOf[w] != c[i].revision || epochs[epochOf[w]].origin != Origin(i))
    }
    writeCount++;
    revisionOf[writeCount] = c[i].revision;
    epochOf[writeCount] = c[i].epoch;
    c[i].data = c[i].data | Bit(writeCount);
#ifdef REACH_FAILBACK
    Check(Reached, !(i == 0 && wasForced && Has(switchedEpochs, 2) && writeCount == 2 && !Has(c[i].data, 1)));
#endif
#ifdef REACH_WRITE_AFTER_REPAIR
    Check(Reached, wasForced || c[i].revision < BLOCK);
#endif
}

#ifdef NO_FORK_CHECK
#define IsPrefix(i, j) (Origin(i) == Origin(j) && c[i].revision <= c[j].revision)
#else
#define IsPrefix(i, j) (Origin(i) == Origin(j) && c[i].revision <= Min(common, c[j].revision))
#endif

/* Adopts the source's epochs, or replicates its next revision. */
inline Pull(i, j) {
    printf("%d pulls from %d\n", i, j);
    Become(i, Standby);
    if
    :: c[i].epoch != c[j].epoch -> c[i].epoch = c[j].epoch
    :: else ->
        w = 1;
        do :: w <= writeCount && (!Has(c[j].data, w) || revisionOf[w] <= c[i].revision) -> w++ :: else -> break od;
        if
        :: w <= writeCount -> c[i].revision = revisionOf[w]; c[i].data = c[i].data | Bit(w)
        :: else -> c[i].revision = c[j].revision
        fi
    fi;
    for (w : 1 .. writeCount) {
        Check(StandbyEqualsSource, Has(c[i].data, w) == (Has(c[j].data, w) && revisionOf[w] <= c[i].revision))
    }
    skip
}

inline Copy(i, j) {
    printf("%d copies %d\n", i, j);
    Become(i, Standby);
    c[i].epoch = c[j].epoch; c[i].revision = c[j].revision; c[i].data = c[j].data
}

/* A standby that has diverged does nothing until an administrator lets it rejoin. */
inline Follow(i, j) {
    FindFork(i, j);
    if
    :: c[i].epoch == NONE -> Copy(i, j)
    :: IsPrefix(i, j) -> Pull(i, j)
    :: else
    fi
}

/* Switchover. */

inline BeginSwitchover(i, j) {
    attemptCount++;
    printf("%d begins attempt %d to take over from %d\n", i, attemptCount, j);
    attempts[attemptCount].source = j;
    attempts[attemptCount].epoch = c[i].epoch;
    c[i].attempt = attemptCount;
    c[i].phase = Fencing
}

#define Source(k) c[attempts[k].source]

#ifdef NO_EXCLUSIVE_FENCE
#define CanBeFenced(i) OwnsEpoch(i)
#else
#define CanBeFenced(i) IsPrimary(i)
#endif
#define AcceptsFence(k) \
    (CanBeFenced(attempts[k].source) && Source(k).epoch == attempts[k].epoch && !Has(Source(k).canceled, k))

inline Fence(k) { printf("Attempt %d fences\n", k); Source(k).role = Fenced; Source(k).fence = k }

inline Unfence(k) {
    printf("Attempt %d unfences\n", k);
#ifndef NO_CANCELED_ATTEMPTS
    Source(k).canceled = Source(k).canceled | Bit(k);
#endif
#ifdef NO_FENCE_OWNER
    When(Source(k).role == Fenced, Become(attempts[k].source, Primary))
#else
    When(Source(k).fence == k, Become(attempts[k].source, Primary))
#endif
}

inline Cancel(i) {
    printf("%d cancels its attempt\n", i);
    attempts[c[i].attempt].isCanceled = true;
#ifndef NO_RECORDED_CANCELLATION
    c[i].phase = Canceling;
    c[i].final = 0
#endif
}

/* A pull names its epoch, so a source that has been repaired since the fence cannot confirm the last revision. */
#if defined(NO_CATCH_UP)
#define HasCaughtUp(i) true
#elif defined(NO_EPOCH_IN_PULL)
#define HasCaughtUp(i) (c[i].revision == Source(c[i].attempt).revision)
#else
#define HasCaughtUp(i) (c[i].revision == c[i].final)
#endif
#define CanSwitchOver(i) \
    (c[i].phase == CatchingUp && c[i].epoch == attempts[c[i].attempt].epoch && Rank(i) == c[i].known && HasCaughtUp(i))

inline SwitchOver(i) {
    printf("%d switches over\n", i);
    for (w : 1 .. writeCount) { Check(SwitchoverKeepsWrites, epochOf[w] != c[i].epoch || Has(c[i].data, w)) }
    switchedEpochs = switchedEpochs | Bit(c[i].epoch);
    StartEpoch(i, c[i].revision, Rank(i) + 1);
    Become(i, Primary);
    EndAttempt(i)
}

/* Faults. */

inline FailOver(i, skew) {
    printf("%d is promoted by force\n", i);
    faultCount++;
    wasForced = true;
    Fork(i, skew)
}

inline Erase(i) {
    printf("%d starts empty\n", i);
    faultCount++;
    Clear(i);
#ifdef NO_WAIT_WHEN_EMPTY
    Fork(i, 0)
#endif
}

inline RollBack(i) { faultCount++; Assign(i, SAVED); c[i].awaited = 0; Clear(SAVED); savedFrom = SAVED }

/* The lost part of the log may have contained writes, a fence, a cancellation or a promotion. */
inline Recover(i) {
    printf("%d is recovered from the saved state\n", i);
    RollBack(i);
#if defined(NO_EPOCH_AFTER_FENCED_RECOVERY)
    When(IsPrimary(i), StartEpoch(i, c[i].revision, 0); Become(i, Waiting));
#elif !defined(NO_EPOCH_AFTER_RECOVERY)
    When(c[i].role != Standby, StartEpoch(i, c[i].revision, 0); Become(i, Waiting));
#endif
#ifndef NO_ABANDONED_ATTEMPT
    EndAttempt(i)
#endif
}

/* The epoch has no rank, so no standby follows it until the cluster is promoted. A salvage loses the oldest write. */
inline Restore(i, isSalvage) {
    printf("%d is restored from the saved state (salvage: %d)\n", i, isSalvage);
    RollBack(i);
    When(isSalvage, c[i].data = c[i].data & (c[i].data - 1));
    c[i].known = Rank(i);
#ifdef NO_DISTRUST_AFTER_SALVAGE
    StartEpoch(i, c[i].revision, 0);
#else
    StartEpoch(i, (isSalvage -> 0 : c[i].revision), 0);
#endif
    c[i].revision++;
    c[i].canceled = 0;
    Become(i, Waiting);
    EndAttempt(i)
}

/* Steps. */

#define Step(guard, action) :: d_step { (guard) -> action; skip }
#define CanFail (faultCount < FAULTS)

/* A saved state reserves the fault that uses it. */
#define HasSpareFault (faultCount + (savedFrom != SAVED) < FAULTS && epochCount > 0)

/* The first fork may skip a block, so that a later fork can get a lower one. */
#define CanSkew (FAULTS > 1 && usedBlocks == 0)

active [CLUSTERS] proctype Site() {
end:
    do
    Step(IsPrimary(_pid) && writeCount < WRITES, Write(_pid))
    Step(c[_pid].role == Waiting && c[_pid].awaited == 0, StopWaiting(_pid, 0))
    Step(c[_pid].role == Waiting && c[_pid].awaited == 0 && CanSkew, StopWaiting(_pid, 1))
    Step(c[_pid].phase == Fencing && Source(c[_pid].attempt).fence == c[_pid].attempt,
        c[_pid].phase = CatchingUp; c[_pid].final = Source(c[_pid].attempt).revision)
    Step(CanSwitchOver(_pid), SwitchOver(_pid))
    Step(IsSwitching(_pid), Cancel(_pid))
    Step(c[_pid].phase == Canceling, Unfence(c[_pid].attempt); EndAttempt(_pid))
    Step(CanFail && savedFrom == SAVED && c[_pid].epoch != NONE,
        printf("The state of %d is saved\n", _pid); Assign(SAVED, _pid); savedFrom = _pid)
    Step(CanFail && savedFrom == _pid, Recover(_pid))
    Step(CanFail && savedFrom != SAVED, Restore(_pid, false))
    Step(CanFail && savedFrom == _pid && c[SAVED].data != 0, Restore(_pid, true))
    Step(HasSpareFault, Erase(_pid))
    Step(HasSpareFault && !IsPrimary(_pid), FailOver(_pid, 0))
    Step(HasSpareFault && !IsPrimary(_pid) && CanSkew, FailOver(_pid, 1))
    od
}

active [CLUSTERS * (CLUSTERS - 1)] proctype Link() {
    byte self = _pid % CLUSTERS, other = (_pid + _pid / CLUSTERS) % CLUSTERS;
end:
    do
    Step(epochCount > 0, Contact(self, other))
    Step(epochCount > 0, printf("%d contacts %d, and the response is lost\n", self, other); Learn(other, self))
    Step(CanFollow(self, other), Follow(self, other))
    /* An administrator lets the standby rejoin. */
    Step(CanFollow(self, other) && IsPrimary(other) && !IsSwitching(self), Copy(self, other))
    Step(CanFollow(self, other) && c[self].epoch == c[other].epoch  && !IsSwitching(self)
        && attemptCount < ATTEMPTS, BeginSwitchover(self, other))
    od
}

init {
    d_step {
        for (a : 0 .. SAVED) { Clear(a) }
        Fork(0, 0);
        for (a : 1 .. CLUSTERS - 1) { Copy(a, 0); c[a].known = Rank(0) }
        skip
    }
#define Requests(k) \
    Step(k <= attemptCount && AcceptsFence(k), Fence(k)) Step(k <= attemptCount && attempts[k].isCanceled, Unfence(k))
end:
    do
#if ATTEMPTS > 0
    Requests(1)
#endif
#if ATTEMPTS > 1
    Requests(2)
#endif
#if ATTEMPTS > 2
    Requests(3)
#endif
    Step(!wasForced, Check(OneClusterServes, Count(IsPrimary) <= 1))
    Step(faultCount == 0 && Count(IsSwitching) == 0, Check(NoFenceRemains, Count(IsPrimary) == 1))
    od
}
