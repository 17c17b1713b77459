using Google.Protobuf;
using Store.Agent.Format;
using Store.Agent.Restore;
using Store.Agent.Scratch;
using Store.Protocol.Replication;
using Store.State.Links;

namespace Store.Replication.Sources;

/// <summary>The changes after a revision in one downloaded snapshot file of a backup.</summary>
sealed class BackupChanges : IDisposable
{
    readonly UnpackedBackups unpacked;
    readonly IEnumerator<ChangeBatch> batches;
    bool isDisposed;

    BackupChanges(UnpackedBackups unpacked, ulong appliedIndex, long after)
    {
        this.unpacked = unpacked;
        AppliedIndex = appliedIndex;
        Revision = after;
        var backend = unpacked.Backend;
        Epochs = BackendChanges.EpochsOf(backend.Read);
        batches = BackendChanges.Read(backend.Read, BackendChanges.AuthOf(backend.Read), after).GetEnumerator();
    }

    public string History => unpacked.Plan.Chain[0].History;

    /// <summary>The applied index at the end of the file, or 0 if the backup does not record it.</summary>
    public ulong AppliedIndex { get; }

    public IReadOnlyList<Epoch> Epochs { get; }

    /// <summary>The last revision that has been read.</summary>
    public long Revision { get; private set; }

    public bool IsComplete { get; private set; }

    public bool CanRead => !IsComplete && !isDisposed;

    /// <summary>
    /// Downloads the first file that has later revisions, or else the last file, which has the latest users and leases.
    /// A backup has several files only if it was merged by concatenation.
    /// </summary>
    public static async Task<BackupChanges> OpenAsync(
        Manifest backup,
        long after,
        BackupReader reader,
        ScratchSpace scratch,
        CancellationToken cancellationToken
    )
    {
        var content = backup.Contents.FirstOrDefault(each => each.To > after) ?? backup.Contents[^1];
        var single = backup with { Packed = [content], PlainBytes = backup.PlainBytesOf(content) };
        var unpacked = await UnpackedBackups.OpenAsync(new([single], content.To), reader, scratch, cancellationToken);
        try
        {
            return new(unpacked, content == backup.Contents[^1] ? backup.AppliedIndex : 0, after);
        }
        catch
        {
            unpacked.Dispose();
            throw;
        }
    }

    /// <summary>Returns the next whole revisions. A typical incremental backup fits into one batch.</summary>
    public ChangeBatch Read()
    {
        var merged = new ChangeBatch();
        var changes = new MemoryStream();
        while (!IsComplete && changes.Length < ChangeReader.DefaultPullBytes && batches.MoveNext())
        {
            IsComplete = batches.Current.HasAllLeases;
            if (IsComplete)
                merged.Leases.Clear();
            merged.MergeFrom(batches.Current);
            batches.Current.Changes.WriteTo(changes);
        }
        var last = merged.Changes;
        merged.Changes = UnsafeByteOperations.UnsafeWrap(changes.GetBuffer().AsMemory(0, (int)changes.Length));
        merged.Revision = Revision = IsComplete ? unpacked.Plan.Until : ChangeCodec.Read(last)[^1].Id.Main.Value;
        return merged;
    }

    public void Dispose()
    {
        if (isDisposed)
            return;
        isDisposed = true;
        batches.Dispose();
        unpacked.Dispose();
    }
}
