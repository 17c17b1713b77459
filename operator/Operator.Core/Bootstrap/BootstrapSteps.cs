using Operator.Api;
using Operator.Core.Model;

namespace Operator.Core.Bootstrap;

/// <summary>
/// Assigns the cluster token. If existing objects carry a token, that token is passed in <see cref="Recovered"/> and
/// reused. Otherwise, a random token is generated.
/// </summary>
/// <param name="Retained">The retained data that the cluster resumes from, or <c>null</c> for a new cluster.</param>
public sealed record MintToken(string? Recovered, RetainedData? Retained = null)
    : Step(
        Retained is { IsBootstrapped: true }
            ? $"resuming from the retained volumes of {string.Join(", ", Retained.Members)}"
            : "assigning the cluster token"
    )
{
    /// <inheritdoc cref="StoreClusterStatus.Bootstrap"/>
    public string? Bootstrap { get; init; }

    /// <inheritdoc cref="StoreClusterStatus.Restore"/>
    public RestoreSpec? Restore { get; init; }

    /// <summary>The incarnation, or <c>null</c> for the first incarnation.</summary>
    public int? Incarnation { get; init; }

    /// <summary>The revision floor that the PVCs with the recovered token record.</summary>
    public long? RevisionFloor { get; init; }
}

public sealed record RecordToken(string Token, MintToken Minted) : Step.Journal("assigning the cluster token")
{
    public override StoreClusterStatus Record(StoreClusterStatus status, DateTime now)
    {
        var named = status with
        {
            ClusterToken = Token,
            Bootstrap = Minted.Bootstrap,
            Restore = Minted.Restore,
            Incarnation = Minted.Incarnation,
            RevisionFloor = Minted.RevisionFloor,
        };
        return Minted.Retained switch
        {
            null => named,
            { IsBootstrapped: false, Members: [var seed, ..] } => named with
            {
                Operation = Operations.Start(Operations.Bootstrap, seed, now),
                MemberHighWater = seed.Number,
            },
            var retained => new RecoverStatus(retained).Record(named, now),
        };
    }
}

/// <summary>Rebuilds the status of a bootstrapped cluster from the annotations of its PVCs.</summary>
public sealed record RecoverStatus(RetainedData Retained) : Step.Journal("recovering status from the retained volumes")
{
    public override StoreClusterStatus Record(StoreClusterStatus status, DateTime now) =>
        status with
        {
            ClusterId = Retained.Mark.ClusterId,
            BootstrappedAt = now,
            MemberHighWater = Retained.Members[^1].Number,
            Members =
            [
                .. Retained.Members.Select(member => new MemberStatus
                {
                    Name = member.ToString(),
                    State = nameof(MemberState.Missing),
                }),
            ],
        };
}

public sealed record RecordBootstrapped(string ClusterId) : Step.Journal("the cluster is bootstrapped")
{
    public override StoreClusterStatus Record(StoreClusterStatus status, DateTime now) =>
        status with
        {
            ClusterId = ClusterId,
            BootstrappedAt = now,
            Operation = null,
        };
}
