using System.Buffers.Binary;
using Google.Protobuf;
using Store.Protocol.Mvccpb;
using Store.Raft;
using Store.State;
using Store.State.Engine;
using Store.State.Mvcc;
using Store.State.StateMachines;
using Store.State.Views;

namespace Store.Simulation;

/// <summary>
/// Compares a member's keyspaces with the model after every restart and compaction step. At these times, members at the
/// same log index have deleted different rows and loaded different indexes.
/// </summary>
sealed class TenantCheck(World world)
{
    /// <summary>The space accounting that the first member reported at each log index.</summary>
    readonly Dictionary<LogIndex, string> spaceAt = [];

    ClusterModel Model => world.Committed.Model;

    public void Check(SimMember member)
    {
        var view = member.Replica.State.View;
        if (world.HasPeer || Model.KeyspacesAt(view.Applied) is not { } expected)
            return;
        CheckUsage(member, view, expected);
        foreach (var region in expected.Regions)
            CheckRegion(member, view, region);
        var stored = StoredRows(member);
        if (RetainedRows(view, expected).Find(row => !stored.Contains(row)) is { Main: > 0 } missing)
            throw Failure(member, $"has deleted the row {missing}, which is above its history floor");
    }

    /// <summary>Checks that compaction has left nothing behind. All members must have finished compacting.</summary>
    public void CheckConverged(IReadOnlyList<SimMember> members)
    {
        if (!world.Options.Tenants || world.HasPeer)
            return;
        foreach (var member in members)
        {
            Check(member);
            var (view, leaked) = (member.Replica.State.View, StoredRows(member));
            leaked.ExceptWith(RetainedRows(view, new(Model.Tenants.Regions, [])));
            if (leaked.Count > 0)
                throw Failure(member, $"still stores the rows {string.Join(' ', leaked)}");
            var rebuilt = member.Disk.Engine.Fork();
            rebuilt.Save([]);
            if (StateMachine.Open(rebuilt, world.StateOptions).View.NominalBytes != view.NominalBytes)
                throw Failure(member, "has a key index that differs from the stored rows");
        }
    }

    void CheckUsage(SimMember member, StateView view, ModelKeyspaces expected)
    {
        var ids = view.Auth.Tenants.All.Select(tenant => tenant.Id).Order().ToList();
        var found = ids.ConvertAll(id => (id, view.UsageOf(id).Keys, view.UsageOf(id).Leases, view.UsageOf(id).Bytes));
        // The model has already applied the remaining slices of an incomplete revision.
        if (view.Incomplete is null && !found.SequenceEqual(expected.Usage))
            throw Failure(member, $"has the usage {string.Concat(found)} instead of {string.Concat(expected.Usage)}");
        // Leases are left out, because a member that was made to diverge has an additional one.
        var space = string.Join(
            ' ',
            ids.Prepend(0u)
                .Select(id => (view.UsageOf(id).History.Bytes, view.UsageOf(id).IndexBytes).ToString())
                .Append($"{view.LiveBytes - 256L * view.LeaseCount}")
        );
        if (!spaceAt.TryAdd(view.Applied, space) && spaceAt[view.Applied] != space)
            throw Failure(member, $"accounts for {space}, but another member accounts for {spaceAt[view.Applied]}");
    }

    void CheckRegion(SimMember member, StateView view, ModelRegion region)
    {
        var (from, to) = (TenantWorkload.Key(region.Prefix, "a"), TenantWorkload.Key(region.Prefix, "k"));
        var found = (view.CompactionPoints.At(from.Span), view.HistoryFloors.At(from.Span));
        if (found != (region.Point, region.Floor))
            throw Failure(member, $"has the point and floor {found} instead of {(region.Point, region.Floor)}");
        if (member.Disk.BitRot.IsPresent)
            return;
        foreach (var revision in (long[])[region.Point - 1, region.Point, view.CompleteRevision.Value])
            if (revision > 0)
                CheckRead(member, from, to, revision, isCompacted: revision < region.Point);
    }

    void CheckRead(SimMember member, ByteString from, ByteString to, long revision, bool isCompacted)
    {
        var read = member.Range(
            new()
            {
                Key = from,
                RangeEnd = to,
                Revision = revision,
            }
        );
        var expected = Model.At(revision).Values.Where(each => new KeySpan(from, to).Contains(each.Key.Span));
        var matches = isCompacted
            ? read.Error == StoreError.Compacted
            : read.Error == StoreError.None
                && read.KeyValues.Select(row => KeyValue.Parser.ParseFrom(row.Span)).SequenceEqual(expected);
        if (!matches)
            throw Failure(member, $"reads the wrong keys from {from.ToStringUtf8()} at revision {revision}: {read}");
    }

    /// <summary>
    /// Returns the rows that the floors retain: those above the key's floor, and the key's latest row up to the floor
    /// unless it is a tombstone below the floor.
    /// </summary>
    List<(long Main, long Sub)> RetainedRows(StateView view, ModelKeyspaces keyspaces)
    {
        var (rows, latest) = (new List<(long, long)>(), new Dictionary<ByteString, (long, long)>());
        (long Main, long Sub) id = default;
        foreach (var change in Model.Events.TakeWhile(change => change.Revision <= view.Revision.Value))
        {
            id = (change.Revision, change.Revision == id.Main ? id.Sub + 1 : 0);
            var floor = ModelTenants.RegionOf(keyspaces.Regions, change.KeyValue.Key).Floor;
            if (change.Revision == view.Incomplete?.Revision.Value)
                continue;
            if (change.Revision > floor)
                rows.Add(id);
            else if (change.IsDelete && change.Revision < floor)
                latest.Remove(change.KeyValue.Key);
            else
                latest[change.KeyValue.Key] = id;
        }
        return [.. rows, .. latest.Values];
    }

    static HashSet<(long Main, long Sub)> StoredRows(SimMember member) =>
        [
            .. member
                .Disk.Engine.Scan(Table.Revisions, Array.Empty<byte>(), null)
                .Select(row => (BinaryPrimitives.ReadInt64BigEndian(row.Key), (long)row.Key[^1])),
        ];

    static SimulationFailureException Failure(SimMember member, string problem) =>
        new($"{member.Id} at index {member.Replica.State.Applied} {problem}");
}
