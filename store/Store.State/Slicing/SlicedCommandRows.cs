using Google.Protobuf;
using Store.Protocol.Replicated;
using Store.State.Engine;

namespace Store.State.Slicing;

/// <summary>
/// Stores the running sliced command. Its ranges can be as large as a request, so they are written once, and each slice
/// writes only its progress.
/// </summary>
sealed class SlicedCommandRows(AppliedBatch batch)
{
    public static SlicedCommand? Load(IKeyValueEngine engine)
    {
        if (engine.Get(Table.Meta, MetaKeys.SlicedCommand) is not { } row)
            return null;
        var sliced = SlicedCommand.Parser.ParseFrom(row);
        var progress = SliceProgress.Parser.ParseFrom(engine.Get(Table.Meta, MetaKeys.SliceProgress));
        while (sliced.Remaining.Count > progress.Ranges)
            sliced.Remaining.RemoveAt(0);
        sliced.Revision = progress.Revision;
        sliced.SupersededBytes = progress.SupersededBytes;
        sliced.Remaining[0].Key = progress.Key;
        sliced.Remaining[0].NextSub = progress.NextSub;
        sliced.Totals = progress.Totals;
        sliced.Cost = progress.Cost;
        sliced.ResidentBytes = progress.ResidentBytes;
        return sliced;
    }

    /// <summary>Stores a new command. Its progress must be saved in the same batch.</summary>
    public void Add(SlicedCommand sliced) => batch.Put(Table.Meta, MetaKeys.SlicedCommand, sliced.ToByteArray());

    public void SaveProgress(SlicedCommand sliced)
    {
        var progress = new SliceProgress
        {
            Revision = sliced.Revision,
            SupersededBytes = sliced.SupersededBytes,
            Ranges = sliced.Remaining.Count,
            Key = sliced.Remaining[0].Key,
            NextSub = sliced.Remaining[0].NextSub,
            Totals = sliced.Totals,
            Cost = sliced.Cost,
            ResidentBytes = sliced.ResidentBytes,
        };
        batch.Put(Table.Meta, MetaKeys.SliceProgress, progress.ToByteArray());
    }

    public void Remove()
    {
        batch.Delete(Table.Meta, MetaKeys.SlicedCommand);
        batch.Delete(Table.Meta, MetaKeys.SliceProgress);
    }
}
