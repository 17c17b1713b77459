using System.Runtime.CompilerServices;
using System.Security.Cryptography;
using Store.Agent.Format;
using Store.Agent.Members;
using Store.Agent.Scratch;
using Store.Protocol.Backup;
using Store.Storage;
using Store.Telemetry.Throttling;

namespace Store.Agent.Backups;

/// <summary>
/// Takes one backup. It copies the member's snapshot into scratch space and uploads it from there, so a slow target
/// never keeps a view of the member's state open.
/// </summary>
/// <param name="fullRateLimit">Bytes a second for full backups; 0 for no limit.</param>
public sealed class BackupCreator(
    MemberClient member,
    BackupWriter writer,
    ScratchSpace scratch,
    long fullRateLimit,
    TimeProvider time
)
{
    /// <summary>
    /// Bytes a second that the member reads a delta at, and that it is brought, stored and verified at, at least: what
    /// 2,000 writes a second leave every two seconds takes an eighth of a second on each way, and not a processor for
    /// the moments in which requests would wait for it. On the agent's ways a longer one takes no longer, so that
    /// backups keep up.
    /// </summary>
    const long DeltaRate = 32 << 20;
    const int StagesPerSecond = 8;

    /// <param name="newest">What the backups end with; the new one belongs to the same history if it goes on from
    /// there.</param>
    /// <param name="sequence">See <see cref="Manifest.Sequence"/>.</param>
    /// <param name="begun">Is told what it will be as soon as that is known, long before it is there: deltas can go on
    /// from it.</param>
    public async Task<Manifest> FullAsync(
        Manifest? newest,
        long sequence,
        Action<Manifest> begun,
        CancellationToken cancellationToken
    )
    {
        using var copy = await member.CopyAsync(
            newest?.To ?? 0,
            whole: true,
            withHash: false,
            fullRateLimit,
            cancellationToken
        ) ?? throw new BackupException(BackupFailure.Member, "the member refused a whole copy");
        var draft = Draft(copy.Head) with { Sequence = sequence };
        if (newest is not null && Continues(copy.Head, newest))
            draft = draft with { History = newest.History };
        begun(draft);
        return await StoreAsync(copy, draft, fullRateLimit, cancellationToken);
    }

    /// <param name="withHash">For a drill that is to compare it.</param>
    /// <returns>Null when the member's history does not go on from there; a full backup does.</returns>
    public async Task<Manifest?> DeltaAsync(Manifest after, bool withHash, CancellationToken cancellationToken)
    {
        using var copy = await member.CopyAsync(after.To, whole: false, withHash, DeltaRate, cancellationToken);
        if (copy is null || !Continues(copy.Head, after))
            return null;
        var draft = Draft(copy.Head) with
        {
            Kind = BackupKind.Delta,
            From = after.To,
            History = after.History,
            Sequence = after.Sequence,
        };
        return await StoreAsync(
            copy,
            draft,
            Math.Max(DeltaRate, StagesPerSecond * draft.PlainBytes),
            cancellationToken
        );
    }

    internal static string NewId(DateTimeOffset now) =>
        BackupName.NewId(now, BitConverter.ToUInt32(RandomNumberGenerator.GetBytes(sizeof(uint))));

    /// <summary>
    /// A cluster that was put back to a snapshot may have the same id and, in time, the same revisions with other
    /// content. Each revision takes an entry of the log at least, and what the shared revision changed must be the
    /// same.
    /// </summary>
    static bool Continues(CopyHead head, Manifest after) =>
        BackupName.FolderOf(BackupName.Number(head.ClusterId), BackupName.Number(head.Incarnation)) == after.Folder
        && head.HasAfterMark
        && head.AfterMark == after.Mark
        && head.AppliedIndex >= after.AppliedIndex + (ulong)(head.Revision - after.To);

    async Task<Manifest> StoreAsync(
        MemberCopy copy,
        Manifest draft,
        long bytesPerSecond,
        CancellationToken cancellationToken
    )
    {
        var throttle = TokenBucket.ForBytes(bytesPerSecond, burst: TimeSpan.FromSeconds(1), time);
        using var file = new ScratchFile(scratch, draft.Id + ".copy", draft.PlainBytes);
        await SaveAsync(copy, file.Path, throttle, cancellationToken);
        return await writer.WriteAsync(draft, PiecesOf(file.Path, cancellationToken), throttle, cancellationToken);
    }

    /// <summary>A full one, and the first of its history.</summary>
    Manifest Draft(CopyHead head)
    {
        var id = NewId(time.GetUtcNow());
        return new()
        {
            Format = Manifest.CurrentFormat,
            Id = id,
            History = id,
            Kind = BackupKind.Full,
            ClusterId = BackupName.Number(head.ClusterId),
            Incarnation = BackupName.Number(head.Incarnation),
            MemberId = BackupName.Number(head.MemberId),
            From = 0,
            To = head.Revision,
            Compacted = head.CompactRevision,
            AppliedIndex = head.AppliedIndex,
            Mark = head.Mark,
            KvHash = head.HasKvHash ? head.KvHash : null,
            Points =
            [
                new(head.Revision, DateTimeOffset.FromUnixTimeMilliseconds(head.TimeMs))
                {
                    Epoch = head.ClockEpoch,
                    OffsetMs = head.ClockOffsetMs,
                },
            ],
            PlainBytes = head.SizeBytes,
            Parts = [],
            Version = head.Version,
        };
    }

    static async Task SaveAsync(MemberCopy copy, string path, TokenBucket throttle, CancellationToken cancellationToken)
    {
        try
        {
            await using var file = PrivateFile.Create(path, Disk.CallBytesMax);
            await foreach (var blob in copy.ReadAsync(cancellationToken))
            {
                await file.WriteAsync(blob, cancellationToken);
                await throttle.WaitAsync(blob.Length, cancellationToken);
            }
        }
        catch (IOException e)
        {
            throw new BackupException(
                BackupFailure.Full,
                $"{path}: the member's copy cannot be kept: {e.Message}; give --scratch-dir more space than"
                    + " the store takes",
                e
            );
        }
    }

    static async IAsyncEnumerable<ReadOnlyMemory<byte>> PiecesOf(
        string path,
        [EnumeratorCancellation] CancellationToken cancellationToken
    )
    {
        await using var file = new FileStream(
            path,
            FileMode.Open,
            FileAccess.Read,
            FileShare.Read,
            bufferSize: 0,
            FileOptions.SequentialScan
        );
        var piece = new byte[Disk.CallBytesMax];
        while (await file.ReadAsync(piece, cancellationToken) is > 0 and var count)
            yield return piece.AsMemory(0, count);
    }
}
