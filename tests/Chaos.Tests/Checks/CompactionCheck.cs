using Grpc.Core;

namespace Chaos.Tests;

/// <summary>Checks that a revision is readable until it is compacted, and not afterward.</summary>
sealed class CompactionCheck(History history)
{
    readonly List<(Call Call, CompactionRequest Request)> compactions = [.. history.Attempts<CompactionRequest>()];

    /// <summary>A tenant is also compacted by its restore, and when a disk is low on space.</summary>
    public bool MayHaveRemoved(Call reader, long revision) =>
        reader.Keyspace != Users.App || Covering(reader, revision).Any(compaction => compaction.Start < reader.End);

    public Violation? Check(Call call) =>
        (call.Request, call.Response) switch
        {
            (RangeRequest { Serializable: false, Revision: > 0 } read, not null) => CheckServed(call, read.Revision),
            (RangeRequest { Serializable: false } read, null) when call.Status.StatusCode == StatusCode.OutOfRange =>
                CheckRejected(call, read.Revision),
            (_, WatchResponse { CompactRevision: > 0 } canceled) => CheckRejected(call, canceled.CompactRevision - 1),
            _ => null,
        };

    Violation? CheckServed(Call read, long revision) =>
        Covering(read, revision).FirstOrDefault(each => each.Response is not null && each.End < read.Start) is { } done
            ? new(Guarantee.Compaction, read.End, $"Revision {revision} was read after its compaction.", done, read)
            : null;

    Violation? CheckRejected(Call read, long revision) =>
        MayHaveRemoved(read, revision)
            ? null
            : new(Guarantee.Compaction, read.End, $"Revision {revision} is gone, but was not compacted.", read);

    IEnumerable<Call> Covering(Call reader, long revision) =>
        from compaction in compactions
        where compaction.Request.Revision > revision
        where compaction.Call.User == Users.Root || compaction.Call.User == reader.Keyspace
        select compaction.Call;
}
