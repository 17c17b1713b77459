using Store.Protocol.Replicated;
using Store.Raft;
using Store.State.Auth;
using Store.State.Keyspaces;
using Store.State.Mvcc;
using Store.State.Requests;

namespace Store.State.Commands;

/// <summary>
/// One row of the <see cref="CommandTable"/>: every decision that the store makes about one operation. No column has a
/// default, so a row that omits a decision does not compile. <see cref="Columns"/> has the values that many rows share.
/// </summary>
/// <remarks>
/// The columns are in the order in which a command meets them. From <see cref="IsWellFormed"/> on, they are evaluated
/// when the command is applied, and must give the same result on every member.
/// </remarks>
sealed record CommandType
{
    public required Command.OperationOneofCase Operation { get; init; }

    /// <summary>The level that introduced the command. It is not proposed in a cluster at a lower level.</summary>
    public required uint FeatureLevel { get; init; }

    /// <summary>Records the proposing member's options in the command, so that all members apply it alike.</summary>
    public required Action<Command, ProposalSettings> Prepare { get; init; }

    /// <summary>What the command would add to the memory of the state. A full member does not propose it.</summary>
    public required Func<MvccStore, Command, Growth> Growth { get; init; }

    /// <summary>Whether the leader rejects the command if another member forwards it.</summary>
    public required bool IsLeaderOnly { get; init; }

    /// <summary>Validates a command that a peer has forwarded, given the maximum size of a transaction.</summary>
    public required Func<Command, int, StoreError> Validate { get; init; }

    /// <summary>
    /// Whether the command is valid in at least one software version, judged only by its bytes. Every member skips an
    /// entry that is not.
    /// </summary>
    public required Func<Command, bool> IsWellFormed { get; init; }

    /// <summary>The keys and leases that the command may read and write.</summary>
    public required Func<AppliedState, Command, Footprint> Footprint { get; init; }

    /// <summary>Whether the command is applied while a CORRUPT alarm is active.</summary>
    public required bool IsAllowedWhenCorrupt { get; init; }

    /// <summary>What the keyspace must serve. The value is one of the <see cref="KeyspaceRules"/>.</summary>
    public required Func<AppliedState, Command, StoreError> Keyspace { get; init; }

    /// <summary>The permission that the command's user needs while authentication is enabled.</summary>
    public required Func<Command, RequiredAccess> Permission { get; init; }

    /// <summary>The memory and time that the command needs in the current state.</summary>
    public required Func<AppliedState, Command, CommandCost> Cost { get; init; }

    /// <summary>Checks the limits of the tenant whose user sent the command.</summary>
    public required Func<AppliedState, Command, Tenant, StoreError> TenantLimit { get; init; }

    /// <summary>The maximum number of bytes that the command adds toward the cluster's quota.</summary>
    public required Func<Command, long> QuotaCost { get; init; }

    /// <summary>Whether the command is applied although its <see cref="QuotaCost"/> exceeds the quota.</summary>
    public required Func<AppliedState, Command, bool> IsAllowedOverQuota { get; init; }

    /// <summary>Applies an admitted command at the given log index.</summary>
    public required Func<AppliedState, Command, LogIndex, Outcome> Handler { get; init; }
}
