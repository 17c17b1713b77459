using Google.Protobuf;
using Store.Protocol.Mvccpb;
using Store.State.Engine;
using Store.State.EtcdFormat;
using Store.State.Mvcc;
using Store.State.Time;
using Testing.State;

namespace Benchmarks;

/// <summary>
/// Builds the buckets that backups of <see cref="SteadyWrites"/> have, without running a state machine. All times are
/// seconds since the first put.
/// </summary>
/// <param name="end">The time at which the queries are made.</param>
sealed class EarlierContent(DateTimeOffset origin, int end)
{
    /// <summary>The rows that fill a block of a backup.</summary>
    const int BlockRows = 256;

    /// <summary>The interval of compactions. Every full backup is taken at a multiple of it.</summary>
    const int CompactionSeconds = 40;

    /// <summary>How far back a query for the most frequently changed key can read.</summary>
    const int RecentSeconds = 5 * 3600;

    readonly List<BackendBucket> empty = BucketsOfEmptyStore();

    /// <summary>Returns the compacted revision at a time.</summary>
    public static long CompactedAt(int second) => SteadyWrites.RevisionAt(second - second % CompactionSeconds);

    public DateTimeOffset TimeAt(int second) => origin.AddSeconds(second);

    /// <summary>Returns a full backup of a member that has just been compacted.</summary>
    public IEnumerable<BackendBucket> Full(List<SteadyWrites.Put> state, int second) =>
        Buckets(Rows(state), Meta(second - 1, second));

    /// <summary>Returns a merged backup that has a state at each of some times.</summary>
    public IEnumerable<BackendBucket> Merged(List<SteadyWrites.Put> puts, int from, IReadOnlyList<int> states)
    {
        var links = states.Select(second =>
        {
            var meta = Meta(second, second);
            ChainLink link = new(
                bucket => bucket == BackendKeys.Meta ? meta : [],
                new(SteadyWrites.RevisionAt(second))
            );
            return (link, SteadyWrites.IndexAt(second), HasEarlierStates: false);
        });
        return Buckets(Rows(puts), Meta(from, states[^1])).Append(EarlierStates.Record([.. links]));
    }

    /// <summary>Returns a state machine with the content of a full backup.</summary>
    public Machine Restore(List<SteadyWrites.Put> state, int second)
    {
        var buckets = Full(state, second).ToDictionary(bucket => bucket.Name, bucket => bucket.Pairs);
        var engine = new MemoryEngine(forgets: false);
        StateRestore.Run(name => buckets.GetValueOrDefault(name, []), new(0, MarkCompacted: false), engine);
        return new(engine: engine);
    }

    static List<BackendBucket> BucketsOfEmptyStore()
    {
        using var view = new Machine().View.Pin();
        return [.. EtcdBackend.Buckets(view).Select(bucket => new BackendBucket(bucket.Name, bucket.Pairs.ToList()))];
    }

    IEnumerable<BackendBucket> Buckets(IEnumerable<BackendPair> rows, List<BackendPair> meta) =>
        empty.Select(bucket =>
            bucket.Name switch
            {
                BackendKeys.Key => new(bucket.Name, rows),
                BackendKeys.Meta => new(bucket.Name, meta),
                _ => bucket,
            }
        );

    /// <summary>A pair is valid until the next one is requested.</summary>
    IEnumerable<BackendPair> Rows(List<SteadyWrites.Put> puts)
    {
        var (key, value) = (new byte[BackendKeys.MaxRevisionBytes], new byte[SteadyWrites.ValueBytes]);
        var encoded = new byte[2 * value.Length];
        var (real, zeros) = (UnsafeByteOperations.UnsafeWrap(value), ByteString.CopyFrom(new byte[value.Length]));
        var row = new KeyValue();
        foreach (var block in puts.Chunk(BlockRows))
        {
            var isQueried = Array.Exists(block, IsQueried);
            row.Value = isQueried ? real : zeros;
            foreach (var put in block)
            {
                if (isQueried)
                    SteadyWrites.WriteValue(put.Revision, value);
                (row.Key, row.Version) = (SteadyWrites.Keys[put.Key], put.Version);
                (row.CreateRevision, row.ModRevision) = (put.CreateRevision, put.Revision);
                var size = row.CalculateSize();
                row.WriteTo(encoded.AsSpan(0, size));
                var length = BackendKeys.WriteRevision(key, new(new(put.Revision), 0), tombstone: false);
                yield return new(key.AsMemory(0, length), encoded.AsMemory(0, size));
            }
        }
    }

    bool IsQueried(SteadyWrites.Put put) =>
        put.Key < SteadyWrites.Periods.Length
        && (
            SteadyWrites.Periods[put.Key] != SteadyWrites.FrequentPeriod
            || SteadyWrites.SecondOf(put.Revision) >= end - RecentSeconds
        );

    /// <summary>Returns the meta bucket at a time, with the timestamps after an earlier time.</summary>
    List<BackendPair> Meta(int after, int second)
    {
        var compaction = BackendKeys.Revision(new(new(CompactedAt(second)), 0));
        return EtcdBackend.Sorted([
            new(BackendKeys.ConsistentIndex.ToArray(), BigEndian.GetBytes(SteadyWrites.IndexAt(second))),
            new(BackendKeys.FinishedCompact.ToArray(), compaction),
            new(BackendKeys.ScheduledCompact.ToArray(), compaction),
            .. Enumerable.Range(after + 1, second - after).Select(Timestamp),
        ]);
    }

    BackendPair Timestamp(int second)
    {
        var revision = new Revision(SteadyWrites.RevisionAt(second));
        var time = new TimedRevision(revision, TimeAt(second).ToUnixTimeMilliseconds(), IsFirst: false) { Era = 1 };
        return new(BackendKeys.Time(revision), time.Encode());
    }
}
