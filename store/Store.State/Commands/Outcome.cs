using Google.Protobuf;
using Store.State.Auth;
using Store.State.Leases;

namespace Store.State.Commands;

/// <summary>What a command's handler returns. The members are those of <see cref="ApplyResult"/>.</summary>
/// <param name="Response">The response, which is ignored on error. Internal commands have none.</param>
readonly record struct Outcome(StoreError Error, IMessage? Response = null)
{
    /// <summary>The outcome of a large command whose turn has not come. It must not have had any effect.</summary>
    public static Outcome AwaitsTurn => StoreError.KeysLocked;

    public GrantedToken? Token { get; init; }

    public LeaseId Revoked { get; init; }

    public IReadOnlyList<LeaseInfo>? Started { get; init; }

    public static implicit operator Outcome(StoreError error) => new(error);

    public static Outcome Success(IMessage response) => new(StoreError.None, response);
}
