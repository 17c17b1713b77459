using System.Collections.Immutable;
using Store.Backup.Format;

namespace Store.Backup.Planning;

/// <summary>What users and the agent's other loops have requested. Requests are lost in a restart.</summary>
sealed record AgentRequests
{
    public FullBackupRequest? Full { get; init; }

    /// <summary>When a full backup was last requested, also by a repeated request.</summary>
    public DateTimeOffset? RequestedAt { get; init; }

    /// <summary>A request that only this agent has received, so it takes the backup even if it is not active.</summary>
    public FullBackupRequest? Direct { get; init; }

    /// <summary>The hold of that request, which this agent creates even if it is not active.</summary>
    public string? DirectHold { get; init; }

    /// <summary>The holds to create, each with the request for its backup.</summary>
    public ImmutableDictionary<string, FullBackupRequest> Holds { get; init; } = [];

    /// <summary>The holds to remove.</summary>
    public ImmutableHashSet<string> Releases { get; init; } = [];

    /// <summary>A state that must be backed up without waiting for the interval.</summary>
    public Position? State { get; init; }

    /// <summary>Adds a request for a full backup. Repeating a request has no additional effect.</summary>
    public AgentRequests WithFull(FullBackupRequest request, string? hold) =>
        this with
        {
            RequestedAt = request.Since,
            Full = Full?.After == request.After && Full.Since <= request.Since ? Full : request,
            Holds = hold is null || Holds.ContainsKey(hold) ? Holds : Holds.Add(hold, request),
            Releases = hold is null ? Releases : Releases.Remove(hold),
        };

    public AgentRequests WithRelease(string hold) =>
        this with
        {
            Holds = Holds.Remove(hold),
            Releases = Releases.Add(hold),
        };

    /// <summary>
    /// Drops the fulfilled requests. A standby leaves a hold to the agent that took the backup, because it could
    /// otherwise create the hold again after its release.
    /// </summary>
    /// <param name="holds">The existing holds.</param>
    /// <param name="backedUp">The latest state that can be restored.</param>
    public AgentRequests Pending(IEnumerable<string> holds, bool isActive, Manifest? newestFull, Position? backedUp) =>
        this with
        {
            Holds = Holds.RemoveRange(
                Holds
                    .Where(hold =>
                        !isActive
                        && hold.Key != DirectHold
                        && newestFull is not null
                        && hold.Value.IsSatisfiedBy(newestFull)
                    )
                    .Select(hold => hold.Key)
                    .Concat(holds)
            ),
            State = State <= backedUp ? null : State,
        };
}
