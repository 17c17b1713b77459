using Store.Protocol.Etcdserverpb;
using Store.Protocol.History;
using Store.State.Keyspaces;
using Store.State.Membership;

namespace Store.History.Health;

/// <summary>What a member knows about the health of its cluster, as far as the caller may see it.</summary>
sealed record HealthFacts(StatusResponse Status, ReplicationView Replication, long NowMs)
{
    public IReadOnlyList<ClusterMember> Members { get; init; } = [];

    public IReadOnlyList<ulong> UnreachableMembers { get; init; } = [];

    public IReadOnlyList<CertificateExpiry> Certificates { get; init; } = [];

    /// <summary>The state of the backups, or <c>null</c> if they are not assessed.</summary>
    public BackupState? Backups { get; init; }

    /// <summary>Whether the caller may see the agent's messages, which can contain the backup location.</summary>
    public bool ShowsAgentMessages { get; init; }
}

/// <summary>What a member knows about the backups.</summary>
/// <param name="Status">The agent's status, or <c>null</c> if it has not reported one.</param>
public sealed record BackupState(bool HasAgent, BackupsResponse? Status);
