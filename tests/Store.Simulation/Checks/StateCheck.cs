using Google.Protobuf;
using Store.Protocol.Etcdserverpb;
using Store.Protocol.Mvccpb;
using Store.Raft;
using Store.State;
using Store.State.Engine;
using Store.State.Mvcc;

namespace Store.Simulation;

/// <summary>
/// Checks convergence: at the end of a run, every member's state matches the model and all members report the same
/// hash.
/// </summary>
static class StateCheck
{
    static readonly RangeRequest AllKeys = new() { Key = ByteString.CopyFrom(0), RangeEnd = ByteString.CopyFrom(0) };

    public static void CheckConverged(IReadOnlyList<SimMember> members, CommittedLog log, long compacted)
    {
        var model = log.Model;
        var hashes = new HashSet<(uint, Revision, Revision)>();
        foreach (var member in members)
        {
            var view = member.Replica.State.View;
            if (view.Revision != model.Revision)
                throw new SimulationFailureException(
                    $"{member.Id} is at revision {view.Revision}, but the model is at revision {model.Revision}"
                );
            if (view.Compacted.Value != compacted)
                throw new SimulationFailureException(
                    $"{member.Id} is compacted at revision {view.Compacted}, but the model is compacted at revision"
                        + $" {compacted}"
                );
            var rows = view.Range(AllKeys).KeyValues.Select(row => KeyValue.Parser.ParseFrom(row.Span));
            if (!rows.SequenceEqual(model.Live.Values))
                throw new SimulationFailureException($"the keys on {member.Id} differ from the model");
            if (!member.Cluster.Members.Keys.SequenceEqual(log.Members.Select(id => new NodeId(id))))
                throw new SimulationFailureException($"the member list on {member.Id} differs from the committed log");
            while (member.Replica.State.CompactBatch(1000)) { }
            var hash = member.Replica.State.View.HashKv(view.Revision);
            if (hash.Error != StoreError.None)
                throw new SimulationFailureException(
                    $"{member.Id} cannot compute the hash at revision {view.Revision}: {hash.Error}"
                );
            hashes.Add((hash.Hash, hash.Compacted, hash.HashRevision));
        }
        if (members.Select(FormatRevisionTimes).Distinct().Count() > 1)
            throw new SimulationFailureException("members have different revision timestamps");
        if (hashes.Count > 1)
            throw new SimulationFailureException($"members have different hashes: {string.Join(", ", hashes)}");
    }

    static string FormatRevisionTimes(SimMember member) =>
        string.Join(
            ' ',
            member
                .Disk.Engine.Scan(Table.Meta, MetaKeys.RevisionTimes, MetaKeys.EndOf(MetaKeys.RevisionTimes))
                .Select(row => Convert.ToHexString(row.Key) + Convert.ToHexString(row.Value))
        );
}
