using Store.Protocol;
using Store.Raft;
using Store.State;
using Store.Storage;

namespace Store.Commands.Recover;

/// <summary>A data directory that could become the only member, with its whole log applied.</summary>
/// <param name="LastTerm">Of the newest entry in the log.</param>
/// <param name="LastWrite">See <see cref="WriteAheadLog.LastWriteIn"/>.</param>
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

    /// <summary>Raft's rule (§5.4.1): whoever is first holds every entry that any of them knows to be
    /// committed.</summary>
    public static IReadOnlyList<RecoveryCandidate> BestFirst(IEnumerable<RecoveryCandidate> candidates) =>
        [.. candidates.OrderByDescending(one => one.LastTerm).ThenByDescending(one => one.LastIndex)];

    /// <summary>Changes nothing.</summary>
    /// <exception cref="StorageException">There is nothing to go on with; the message says why.</exception>
    public static RecoveryCandidate Read(string path, string? walFolder)
    {
        using var directory = InspectedDirectory.Read(path, walFolder);
        if (directory.InUse)
            throw new StorageException($"{directory.Path}: a member runs on this data directory; stop it first");
        if (directory.Problems is [var problem, ..])
            throw new StorageException($"{problem}; {directory.SalvageAdvice()}");
        if (directory.Identity is not { } identity)
            throw new StorageException($"{directory.Path}: no member has begun here; give the --data-dir of one");
        if (directory.Log is not { } log || directory.State is null)
            throw new StorageException(
                $"{directory.Path}: the log or the state is missing, although {identity} has begun; give its"
                    + $" --wal-dir if it had one; {directory.SalvageAdvice()}"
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
            state.Apply(start.Entries, static _ => false);
            var cluster = state.View.Cluster;
            if (!cluster.Members.ContainsKey(identity.Member))
                throw new StorageException(
                    $"{directory.Path}: {identity} "
                        + (cluster.Removed.Contains(identity.Member) ? "was removed from" : "has not caught up with")
                        + " its cluster, and lacks later writes; use another member's directory"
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
            throw new StorageException($"{directory.Path}: the state cannot be read: {e.Message}", e);
        }
    }
}
