using Store.Protocol.Etcdserverpb;
using Store.Protocol.Mvccpb;
using Store.State;

namespace Store.Simulation;

/// <summary>
/// Checks that a sliced command is atomic for readers. Between two slices, a read must either be locked or see all
/// changes of the command, and a read at an earlier revision must see none of them.
/// </summary>
static class IncompleteViewCheck
{
    public static void Check(SimMember member, ClusterModel model)
    {
        var view = member.Replica.State.View;
        if (view.Incomplete is not { } sliced || member.Disk.BitRot.IsPresent)
            return;
        var all = new RangeRequest { Key = sliced.Keys.From, RangeEnd = sliced.Keys.RangeEnd };
        Require(member, new(all) { Revision = view.CompleteRevision.Value }, model.At(view.CompleteRevision.Value));
        var changed = model.Events.Where(change => change.Revision == sliced.Revision.Value);
        var expected = model.At(view.Revision.Value);
        foreach (var read in changed.Select(change => new RangeRequest { Key = change.KeyValue.Key }).Append(all))
            if (!view.IsLocked(read))
                Require(member, read, expected);
    }

    static void Require(SimMember member, RangeRequest request, IReadOnlyDictionary<string, KeyValue> state)
    {
        var read = member.Range(request);
        var found = read.KeyValues.Select(row => KeyValue.Parser.ParseFrom(row.Span)).ToList();
        var expected = state.Where(pair => ModelStore.InRange(pair.Key, request.Key, request.RangeEnd));
        if (read.Error != StoreError.None || !found.SequenceEqual(expected.Select(pair => pair.Value)))
            throw new SimulationFailureException(
                $"between two slices, the read {request} on {member.Id} at index {member.Replica.State.Applied} returns"
                    + $" {read.Error} {string.Join(' ', found)}, which does not match the model"
            );
    }
}
