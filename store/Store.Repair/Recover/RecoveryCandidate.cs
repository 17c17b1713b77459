using Store.Protocol;
using Store.Raft;
using Store.State.Engine;
using Store.State.Membership;
using Store.State.Mvcc;
using Store.State.StateMachines;
using Store.Storage;
using Store.Storage.Data;

namespace Store.Repair.Recover;

/// <summary>
/// Describes a data directory from which a single-member cluster could be recovered. The values reflect the state after
/// the entire Raft log has been applied.
/// </summary>
/// <param name="LastTerm">The term of the last log entry.</param>
/// <param name="LastWrite">The time of the last WAL write. See <see cref="WriteAheadLog.LastWriteIn"/>.</param>
sealed record RecoveryCandidate(
    string Directory,
    DataOwner Identity,
    Term LastTerm,
    LogIndex LastIndex,
    Revision Revision,
    long Keys,
    DateTime LastWrite,
    ClusterView Cluster
)
{
    public string Name => NameOf(Cluster.Members[Identity.Member]);

    public IEnumerable<ClusterMember> Others =>
        Cluster
            .Members.Values.Where(member => member.Id != Identity.Member)
            .OrderBy(member => member.Name, StringComparer.Ordinal);

    public static string NameOf(ClusterMember member) => member.Name.Length > 0 ? member.Name : $"{member.Id}";

    /// <summary>
    /// Sorts the candidates so that the most up-to-date log comes first (Raft paper §5.4.1). That log contains every
    /// entry that is known to be committed in any of the candidates.
    /// </summary>
    public static IReadOnlyList<RecoveryCandidate> BestFirst(IEnumerable<RecoveryCandidate> candidates) =>
        [.. candidates.OrderByDescending(one => one.LastTerm).ThenByDescending(one => one.LastIndex)];

    /// <summary>Reads a data directory without modifying it.</summary>
    /// <exception cref="StorageException">The directory cannot be used for recovery.</exception>
    public static RecoveryCandidate Read(string path, string? walDirectory)
    {
        using var directory = InspectedDirectory.Read(path, walDirectory);
        if (directory.InUse)
            throw new StorageException($"{directory.Path}: a member is running on this data directory; stop it first");
        if (directory.Problems is [var problem, ..])
            throw new StorageException($"{problem}; {directory.SalvageAdvice()}");
        if (directory.Identity is not { } identity)
            throw new StorageException(
                $"{directory.Path}: the data directory has not been initialized; set --data-dir to a member's data"
                    + $" directory"
            );
        if (directory.Log is not { } log || directory.State is null)
            throw new StorageException(
                $"{directory.Path}: the WAL or the database is missing, although {identity} has run before; specify"
                    + $" --wal-dir if the member used a separate WAL directory; {directory.SalvageAdvice()}"
            );
        if (directory.IsRecovering)
            throw new StorageException(
                $"{directory.Path}: the member has lost log entries and has not recovered them yet;"
                    + $" {directory.SalvageAdvice()}"
            );
        try
        {
            var state = StateMachine.Open(new OverlayEngine(directory.State), new());
            if (directory.HasNoClusterData(state.View))
                throw new StorageException(
                    $"{directory.Path}: the member has never received cluster data; use another member's directory"
                );
            var start = BootRule.Decide(log, state.Applied, state.AppliedTerm, state.Config, directory.Installed).Start;
            // Each call stops after a slice.
            while (state.Apply(start.Entries, static _ => false).Count > 0) { }
            var cluster = state.View.Cluster;
            if (!cluster.Members.ContainsKey(identity.Member))
                throw new StorageException(
                    $"{directory.Path}: {identity} "
                        + (cluster.Removed.Contains(identity.Member) ? "was removed from" : "has not caught up with")
                        + " its cluster and is missing later writes; use another member's directory"
                );
            return new(
                directory.Path,
                identity,
                state.AppliedTerm,
                state.Applied,
                state.View.Revision,
                state.View.KeyCount,
                directory.LastWrite!.Value,
                cluster
            );
        }
        catch (Exception e) when (e is InvariantException or StorageException { ExitCode: ExitCode.DataCorrupt })
        {
            throw new StorageException($"{directory.Path}: {e.Message}; {directory.SalvageAdvice()}", e);
        }
        catch (StateFormatException e)
        {
            throw new StorageException($"{directory.Path}: the database cannot be read: {e.Message}", e);
        }
    }
}
