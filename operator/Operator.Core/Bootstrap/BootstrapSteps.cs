using Operator.Api;
using Operator.Core.Model;

namespace Operator.Core.Bootstrap;

/// <summary>Names the cluster. <see cref="Recovered"/> is set when objects exist that carry a token already;
/// otherwise a random one is made.</summary>
/// <param name="Kept">The retained data that the cluster resumes with; null for a new cluster.</param>
public sealed record MintToken(string? Recovered, RetainedData? Kept = null)
    : Step(
        Kept is { Formed: true }
            ? $"going on with the kept volumes of {string.Join(", ", Kept.Members)}"
            : "naming the cluster"
    )
{
    /// <inheritdoc cref="StoreClusterStatus.Bootstrap"/>
    public string? Bootstrap { get; init; }

    /// <inheritdoc cref="StoreClusterStatus.Restore"/>
    public RestoreSpec? Restore { get; init; }

    /// <summary>Null in the first one.</summary>
    public int? Epoch { get; init; }
}

public sealed record LatchToken(string Token, MintToken Minted) : Step.Journal("naming the cluster")
{
    public override StoreClusterStatus Record(StoreClusterStatus status, DateTime now)
    {
        var named = status with
        {
            ClusterToken = Token,
            Bootstrap = Minted.Bootstrap,
            Restore = Minted.Restore,
            Epoch = Minted.Epoch,
        };
        return Minted.Kept switch
        {
            null => named,
            { Formed: false, Members: [var seed, ..] } => named with
            {
                Operation = Operations.Start(Operations.Form, seed, now),
                MemberHighWater = seed.Number,
            },
            var kept => new TakeUp(kept).Record(named, now),
        };
    }
}

/// <summary>Writes again what status knew of a cluster that had formed, from what its volumes tell.</summary>
public sealed record TakeUp(RetainedData Kept) : Step.Journal("recovering status from the retained volumes")
{
    public override StoreClusterStatus Record(StoreClusterStatus status, DateTime now) =>
        status with
        {
            ClusterId = Kept.Mark.ClusterId,
            FormedAt = now,
            MemberHighWater = Kept.Members[^1].Number,
            Members =
            [
                .. Kept.Members.Select(member => new MemberStatus
                {
                    Name = member.ToString(),
                    State = nameof(MemberState.Missing),
                }),
            ],
        };
}

public sealed record LatchFormed(string ClusterId) : Step.Journal("the cluster has formed")
{
    public override StoreClusterStatus Record(StoreClusterStatus status, DateTime now) =>
        status with
        {
            ClusterId = ClusterId,
            FormedAt = now,
            Operation = null,
        };
}
