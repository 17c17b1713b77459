using Store.Protocol.Backup;

namespace Store.Backup.Members;

/// <summary>What the agent needs from its member. Failures are thrown as <see cref="BackupException"/>.</summary>
public interface IMember : IDisposable
{
    /// <summary>
    /// Returns the member's status. The incarnation is queried every time, because another cluster may have taken over
    /// the address.
    /// </summary>
    Task<MemberStatus> StatusAsync(CancellationToken cancellationToken);

    /// <summary>Returns the status, without the incarnation, of every member that responds in time.</summary>
    Task<IReadOnlyList<MemberStatus>> AllStatusesAsync(CancellationToken cancellationToken);

    /// <summary>Starts streaming a snapshot.</summary>
    /// <returns>The stream, or <c>null</c> if the member lacks the revision after which it is to start.</returns>
    Task<SnapshotStream?> CopyAsync(CopyRequest request, CancellationToken cancellationToken);

    /// <summary>
    /// Returns a header with the checksum of a revision, or <c>null</c> if the member lacks that revision.
    /// </summary>
    /// <param name="withHash">Whether to include the KV hash of the current revision.</param>
    async Task<CopyHeader?> HeaderAsync(long revision, bool withHash, CancellationToken cancellationToken)
    {
        var request = new CopyRequest
        {
            AfterRevision = revision,
            HeaderOnly = true,
            WithHash = withHash,
        };
        using var copy = await CopyAsync(request, cancellationToken);
        return copy?.Header;
    }
}
