using Google.Protobuf;
using Store.Protocol.Etcdserverpb;

namespace EndToEnd.Tests;

/// <summary>
/// Generates valid and invalid random steps from a seed and the known cluster state. The steps are chosen so that every
/// response is deterministic. For example, leases last for hours, and a sort that can have ties covers only as many
/// keys as etcd can sort stably.
/// </summary>
sealed class RequestGenerator
{
    // Go's sort is stable for up to twelve elements.
    static readonly string[] SmallKeySet = ["a", "a/1", "a/2", "aa", "b", "b/1", "c", "\0", "k\0k", "z", "~", "~~"];

    readonly Random random;
    readonly bool wide;
    readonly bool withAuth;
    readonly ByteString[] keys;
    readonly UserRequests users;
    readonly ConcurrencyRequests concurrency;
    readonly MemberRequests? members;
    readonly Queue<Step> initialSteps;

    /// <summary>Creates a generator for one sequence.</summary>
    /// <param name="wide">
    /// Whether to use many keys. Many keys exercise pagination, splits and counts, while few keys make requests collide
    /// on the same key. All sequences on one cluster must use the same value.
    /// </param>
    /// <param name="withAuth">Whether authentication is enabled most of the time.</param>
    /// <param name="singleMember">
    /// Whether the cluster has a single member. Additional members could become the leader, and could affect the
    /// responses to membership changes for several seconds after they start.
    /// </param>
    public RequestGenerator(int seed, bool wide, bool withAuth, bool singleMember)
    {
        random = new Random(seed);
        (this.wide, this.withAuth) = (wide, withAuth);
        keys = wide
            ? [.. Enumerable.Range(0, 400).Select(n => ByteString.CopyFromUtf8($"k{n:D3}"))]
            : [.. SmallKeySet.Select(ByteString.CopyFromUtf8)];
        users = new UserRequests(random, keys, withAuth);
        concurrency = new ConcurrencyRequests(random);
        members = singleMember ? new MemberRequests(random) : null;
        // Start with a HashKV request, because the store computes hashes during compaction only after it has received
        // such a request.
        initialSteps = new Queue<Step>([new Step.Unary(new HashKVRequest()), .. users.InitialSteps()]);
    }

    public Step Next(ClientModel known)
    {
        if (initialSteps.TryDequeue(out var step))
            return step;
        if (users.Next(known) is { } authStep)
            return authStep;
        // Most requests are rejected while an alarm is active, so the generator deactivates each alarm after a few
        // steps.
        step = known.Alarms.Count > 0 && Chance(12) ? new Step.Unary(Deactivate(known)) : Choose(known);
        if (Chance(10))
            step = AsJson(step);
        return step with
        {
            As =
                step is Step.Unary { Request: var request } && UserRequests.RequiresRootInEtcd35(request)
                    ? UserRequests.Root
                    : users.ChooseUser(known),
        };
    }

    /// <summary>Returns the cleanup steps that keep this sequence from affecting the next one.</summary>
    public static IEnumerable<Step> CleanupSteps(ClientModel known)
    {
        if (known.AuthEnabled)
        {
            yield return new Step.Unary(
                new AuthenticateRequest { Name = UserRequests.Root, Password = known.Passwords[UserRequests.Root] }
            );
            yield return new Step.Unary(new AuthDisableRequest()) { As = UserRequests.Root };
        }
        yield return new Step.WatchReset();
        foreach (var step in MemberRequests.CleanupSteps())
            yield return step;
        if (known.RecreatedKeyAt(known.Revision))
            yield return new Step.Unary(new PutRequest { Key = ByteString.CopyFromUtf8("~") });
        // There is nothing to compact if the current revision has already been compacted.
        if (known.Revision > known.Compacted)
            yield return new Step.Snapshot(known.Revision);
    }

    Step Choose(ClientModel known) =>
        random.Next(1000) switch
        {
            < 4 => new Step.Unary(Alarm()),
            < 250 => new Step.Unary(Put(known)),
            < 470 => new Step.Unary(Range(known)),
            < 550 => new Step.Unary(Delete()),
            < 730 => new Step.Unary(Txn(known, depth: 0)),
            < 770 => new Step.Unary(Grant(known)),
            < 790 => new Step.Unary(new LeaseRevokeRequest { ID = LeaseOf(known) }),
            < 820 => new Step.Unary(new LeaseTimeToLiveRequest { ID = LeaseOf(known), Keys = Chance(60) }),
            < 830 => new Step.Unary(new LeaseLeasesRequest()),
            < 850 => new Step.KeepAlive(LeaseOf(known)),
            < 862 => new Step.Unary(Compact(known)),
            < 900 => WatchCreate(known),
            < 920 => WatchCancel(known),
            < 935 => new Step.WatchProgress(random.Next(ClusterUnderTest.FutureStream)),
            < 940 => new Step.Unary(new MemberListRequest { Linearizable = Chance(50) }),
            < 945 => new Step.Unary(new StatusRequest()),
            < 950 => new Step.Unary(HashKv(known)),
            < 960 when members is not null => members.Next(),
            < 970 => new Step.Streamed(Range(known)),
            < 997 => concurrency.Next(known, LeaseOf(known)),
            _ => new Step.Unary(
                new PutRequest { Key = Key(), Value = ByteString.CopyFrom(new byte[random.Next(1_600_000, 1_900_000)]) }
            ),
        };

    /// <summary>Converts a step to its JSON gateway equivalent, if it has one.</summary>
    static Step AsJson(Step step) =>
        step switch
        {
            Step.Unary { Request: PutRequest { Value.Length: > 100_000 } } => step,
            Step.Unary unary => unary with { Json = true },
            Step.KeepAlive keepAlive => new Step.FirstLine(new LeaseKeepAliveRequest { ID = keepAlive.Lease }),
            // Only the "created" response is compared here. Later watch messages are compared on the long-lived
            // streams.
            Step.WatchCreate { Request: var request } => new Step.FirstLine(
                new WatchRequest { CreateRequest = request }
            ),
            _ => step,
        };

    bool Chance(int percent) => random.Next(100) < percent;

    ByteString Key() => Chance(1) ? ByteString.Empty : keys[random.Next(keys.Length)];

    /// <summary>
    /// Returns a random range end. It can be empty, unbounded, the end of the key's prefix, or another key. That other
    /// key may sort before the start of the range.
    /// </summary>
    ByteString RangeEnd(ByteString key) =>
        random.Next(10) switch
        {
            < 4 => ByteString.Empty,
            < 6 => ByteString.CopyFrom(0),
            < 8 when key.Length > 0 => ByteString.CopyFrom([.. key.Span[..^1], (byte)(key.Span[^1] + 1)]),
            _ => RandomRangeEnd(key),
        };

    /// <summary>
    /// Returns another key as the range end. With authentication enabled, the end never sorts before the start key.
    /// Such a range is empty, and etcd allows or denies it depending on how its permission tree happens to be balanced.
    /// </summary>
    ByteString RandomRangeEnd(ByteString key)
    {
        var end = keys[random.Next(keys.Length)];
        return withAuth && end.Span.SequenceCompareTo(key.Span) < 0 ? ByteString.Empty : end;
    }

    ByteString Value() =>
        random.Next(20) switch
        {
            0 => ByteString.Empty,
            1 => ByteString.CopyFrom(RandomBytes(random.Next(1, 4000))),
            _ => ByteString.CopyFromUtf8($"v{random.Next(10)}"),
        };

    byte[] RandomBytes(int count)
    {
        var bytes = new byte[count];
        random.NextBytes(bytes);
        return bytes;
    }

    /// <summary>
    /// Usually returns 0 or -1, which both select the current revision. Otherwise, returns a random revision from the
    /// retained history or just outside it.
    /// </summary>
    long RevisionNear(ClientModel known) =>
        random.Next(10) switch
        {
            < 6 => 0,
            6 => -1,
            _ => random.NextInt64(Math.Max(0, known.Compacted - 2), known.Revision + 3),
        };

    long LeaseOf(ClientModel known) =>
        known.Leases.Count > 0 && Chance(85)
            ? known.Leases.ElementAt(random.Next(known.Leases.Count))
            : random.Next(1, 20);

    PutRequest Put(ClientModel known)
    {
        var put = new PutRequest
        {
            Key = Key(),
            PrevKv = Chance(30),
            IgnoreLease = Chance(5),
            IgnoreValue = Chance(5),
        };
        if (!put.IgnoreValue || Chance(20))
            put.Value = Value();
        if (Chance(15))
            put.Lease = LeaseOf(known);
        return put;
    }

    DeleteRangeRequest Delete()
    {
        var key = Key();
        return new DeleteRangeRequest
        {
            Key = key,
            RangeEnd = Chance(60) ? ByteString.Empty : RangeEnd(key),
            PrevKv = Chance(40),
        };
    }

    RangeRequest Range(ClientModel known)
    {
        var key = Key();
        var range = new RangeRequest
        {
            Key = key,
            RangeEnd = RangeEnd(key),
            Revision = RevisionNear(known),
            Limit = Chance(35) ? random.Next(-1, wide ? 60 : 6) : 0,
            Serializable = Chance(20),
            KeysOnly = Chance(12),
            CountOnly = Chance(10),
        };
        if (Chance(40))
            range.SortOrder = (RangeRequest.Types.SortOrder)random.Next(3);
        // Use only valid sort targets. An unknown target makes etcd 3.5 panic, and later versions reject it.
        if (Chance(40) && !wide)
            range.SortTarget = (RangeRequest.Types.SortTarget)random.Next(5);
        if (range.SortTarget != RangeRequest.Types.SortTarget.Key)
            range.RangeEnd = TruncateBeforeLockKeys(key, range.RangeEnd);
        // If a request has a sort target but no sort order, etcd applies the limit before sorting. The store always
        // sorts first, so such requests are sent without a limit.
        if (
            range.SortTarget != RangeRequest.Types.SortTarget.Key
            && range.SortOrder == RangeRequest.Types.SortOrder.None
        )
            range.Limit = 0;
        if (Chance(10))
            range.MinModRevision = random.NextInt64(known.Revision + 2);
        if (Chance(10))
            range.MaxModRevision = random.NextInt64(known.Revision + 2);
        if (Chance(10))
            range.MinCreateRevision = random.NextInt64(known.Revision + 2);
        if (Chance(10))
            range.MaxCreateRevision = random.NextInt64(known.Revision + 2);
        return range;
    }

    /// <summary>
    /// Shortens a range so that it excludes the lock and election keys. With those keys, the range would be too large
    /// for etcd to sort stably.
    /// </summary>
    static ByteString TruncateBeforeLockKeys(ByteString key, ByteString end)
    {
        var firstName = ConcurrencyRequests.FirstName;
        return
            key.Span.SequenceCompareTo(firstName.Span) < 0
            && (end.Span is [0] || end.Span.SequenceCompareTo(firstName.Span) > 0)
            ? firstName
            : end;
    }

    TxnRequest Txn(ClientModel known, int depth)
    {
        var txn = new TxnRequest();
        if (depth == 0 && Chance(2) && known.Alarms.Count == 0)
        {
            TooManyOperations(txn);
            return txn;
        }
        for (var count = random.Next(depth == 0 ? 4 : 2); count > 0; count--)
            txn.Compare.Add(Comparison(known));
        for (var count = random.Next(5); count > 0; count--)
            txn.Success.Add(Operation(known, depth));
        for (var count = random.Next(4); count > 0; count--)
            txn.Failure.Add(Operation(known, depth));
        if (depth == 0 && Flatten(txn).Any(operation => operation.RequestDeleteRange is { RangeEnd.Span: [0] }))
            ClearIgnoreFlags(txn);
        return txn;
    }

    /// <summary>
    /// Clears the IgnoreValue and IgnoreLease flags. etcd crashes if a transaction deletes all keys and then puts one
    /// of them with IgnoreValue.
    /// </summary>
    static void ClearIgnoreFlags(TxnRequest txn)
    {
        foreach (var put in Flatten(txn).Select(operation => operation.RequestPut).Where(put => put is not null))
            (put.IgnoreValue, put.IgnoreLease) = (false, false);
    }

    static IEnumerable<RequestOp> Flatten(TxnRequest txn) =>
        txn
            .Success.Concat(txn.Failure)
            .SelectMany(operation => operation.RequestTxn is { } nested ? Flatten(nested) : [operation]);

    /// <summary>
    /// Fills the transaction with one more operation than the limit allows. The operations are either in a single list
    /// or split between the transaction and a nested transaction.
    /// </summary>
    void TooManyOperations(TxnRequest txn)
    {
        var range = new RequestOp { RequestRange = new RangeRequest { Key = keys[0] } };
        txn.Success.AddRange(Enumerable.Repeat(range, Chance(50) ? 129 : 127));
        if (txn.Success.Count == 127)
            txn.Failure.Add(new RequestOp { RequestTxn = new TxnRequest { Success = { range, range } } });
    }

    RequestOp Operation(ClientModel known, int depth) =>
        random.Next(100) switch
        {
            < 35 => new RequestOp { RequestPut = Put(known) },
            < 65 => new RequestOp { RequestRange = RangeInTxn(known) },
            < 85 => new RequestOp { RequestDeleteRange = Delete() },
            // Do not nest transactions while an alarm is active. During a NOSPACE alarm, etcd checks only whether the
            // top-level operations need space.
            < 98 when depth < 2 && known.Alarms.Count == 0 => new RequestOp { RequestTxn = Txn(known, depth + 1) },
            98 => new RequestOp(),
            _ => new RequestOp { RequestRange = new RangeRequest { Key = Key() } },
        };

    /// <summary>
    /// Returns a range request for use in a transaction. In a multi-member cluster, the request always reads the
    /// current revision, to avoid a bug in etcd 3.5. If a transaction reads an unavailable revision, only the member
    /// that received the transaction rejects it. The other members apply its writes, and the data diverges.
    /// </summary>
    RangeRequest RangeInTxn(ClientModel known)
    {
        var range = Range(known);
        if (members is null)
            range.Revision = 0;
        return range;
    }

    Compare Comparison(ClientModel known)
    {
        var key = Key();
        var compare = new Compare
        {
            Key = key,
            Result = (Compare.Types.CompareResult)random.Next(4),
            Target = (Compare.Types.CompareTarget)random.Next(5),
        };
        if (Chance(25))
            compare.RangeEnd = RangeEnd(key);
        // Occasionally set an operand that does not match the target of the comparison.
        switch (Chance(5) ? (Compare.Types.CompareTarget)random.Next(5) : compare.Target)
        {
            case Compare.Types.CompareTarget.Version:
                compare.Version = random.Next(4);
                break;
            case Compare.Types.CompareTarget.Create:
                compare.CreateRevision = Chance(40) ? 0 : random.NextInt64(known.Revision + 1);
                break;
            case Compare.Types.CompareTarget.Mod:
                compare.ModRevision = Chance(40) ? 0 : random.NextInt64(known.Revision + 1);
                break;
            case Compare.Types.CompareTarget.Value:
                compare.Value = Value();
                break;
            case Compare.Types.CompareTarget.Lease:
                compare.Lease = Chance(50) ? 0 : LeaseOf(known);
                break;
        }
        return compare;
    }

    LeaseGrantRequest Grant(ClientModel known) =>
        new()
        {
            ID = Chance(10) ? LeaseOf(known) : random.Next(1, 1000),
            TTL = Chance(5) ? 9_000_000_001 : random.Next(3600, 100_000),
        };

    /// <summary>
    /// Returns an alarm request for a nonexistent member, so that the alarm does not apply to either server itself.
    /// </summary>
    AlarmRequest Alarm() =>
        new()
        {
            Action = (AlarmRequest.Types.AlarmAction)random.Next(3),
            MemberID = (ulong)random.Next(3),
            Alarm = Chance(85) ? AlarmType.Nospace : AlarmType.None,
        };

    static AlarmRequest Deactivate(ClientModel known)
    {
        var (member, type) = known.Alarms.Min;
        return new()
        {
            Action = AlarmRequest.Types.AlarmAction.Deactivate,
            MemberID = member,
            Alarm = type,
        };
    }

    /// <summary>
    /// Returns a HashKV request. The request specifies a compacted revision only if a completed compaction used exactly
    /// that revision. For such a revision, etcd returns the hash that it computed during the compaction. The store does
    /// the same, provided that a client requested a hash before the compaction.
    /// </summary>
    HashKVRequest HashKv(ClientModel known) =>
        new()
        {
            Revision =
                Chance(50) ? 0
                : Chance(30) && known.Compactions.Count > 0
                    ? known.Compactions[^(1 + random.Next(Math.Min(2, known.Compactions.Count)))]
                : random.NextInt64(known.Compacted + 1, Math.Max(known.Compacted, known.Revision) + 2),
        };

    CompactionRequest Compact(ClientModel known)
    {
        // The first compaction must not use revision 0. In a HashKV request, 0 means the current revision, but etcd
        // would always return the hash from that compaction instead.
        var oldest = known.Compacted == 0 ? 1 : known.Compacted - 1;
        var revision = random.NextInt64(oldest, known.Revision + 2);
        return new() { Revision = known.RecreatedKeyAt(revision) ? oldest : revision, Physical = Chance(30) };
    }

    Step.WatchCreate WatchCreate(ClientModel known)
    {
        var key = Key();
        var stream = random.Next(ClusterUnderTest.Streams);
        var request = new WatchCreateRequest
        {
            Key = key,
            RangeEnd = RangeEnd(key),
            PrevKv = Chance(40),
            Fragment = Chance(10),
            StartRevision =
                stream == ClusterUnderTest.FutureStream
                    ? known.Revision + random.Next(1, 20)
                    : Math.Min(RevisionNear(known), known.Revision),
        };
        // etcd 3.5 checks the permission for only the first key, but delivers events for the whole range
        // (GHSA-xg4h-6gfc-h4m8).
        if (withAuth && request.RangeEnd.Span is [0])
            request.RangeEnd = ByteString.Empty;
        // When compaction cancels a watch, etcd keeps the watch ID reserved, while the store frees it.
        var id = Chance(80) ? 0 : random.Next(1, 8);
        if (
            (request.StartRevision == 0 || request.StartRevision >= known.Compacted)
            && !known.IsCompactedWatch(stream, id)
        )
            request.WatchId = id;
        if (Chance(15))
            request.Filters.Add((WatchCreateRequest.Types.FilterType)random.Next(2));
        return new Step.WatchCreate(stream, request);
    }

    Step.WatchCancel WatchCancel(ClientModel known)
    {
        var stream = random.Next(ClusterUnderTest.Streams);
        var live = known.LiveWatches(stream);
        return live.Count > 0 && Chance(90)
            ? new Step.WatchCancel(stream, live.ElementAt(random.Next(live.Count)), Known: true)
            : new Step.WatchCancel(stream, random.Next(1_000, 2_000), Known: false);
    }
}
