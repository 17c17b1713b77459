using Google.Protobuf;
using Store.Raft;
using Store.State.Auth;
using Store.State.Leases;
using Store.State.Mvcc;

namespace Store.State.Commands;

/// <summary>The result of applying one log entry, which is identical on every member.</summary>
/// <param name="RequestId">The request ID of the command, or zero if no request waits for the entry.</param>
/// <param name="Response">
/// The etcd response (PutResponse, TxnResponse, ...) with header.revision set, or <c>null</c> on error. The serving
/// member fills in the cluster ID, member ID and term. The receiver owns the message.
/// </param>
public sealed record ApplyResult(
    LogIndex Index,
    ulong RequestId,
    StoreError Error,
    Revision Revision,
    IMessage? Response
)
{
    /// <summary>
    /// The auth token that the entry granted. Every member must store it, not only the member that proposed the entry.
    /// </summary>
    public GrantedToken? Token { get; init; }

    /// <summary>The ID of the lease that the entry revoked. Not set for other commands.</summary>
    public LeaseId Revoked { get; init; }

    /// <summary>The ticket of a command that has to wait. See <c>SliceQueue</c>.</summary>
    public ulong Ticket { get; init; }

    /// <summary>The time that the command took. See <c>CommandCost</c>.</summary>
    public long KeyVisits { get; internal set; }

    /// <summary>The leases that start with their full TTL, because they were imported or their hold ended.</summary>
    public IReadOnlyList<LeaseInfo>? Started { get; init; }
}
