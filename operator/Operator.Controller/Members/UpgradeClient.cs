using Operator.Controller.Errors;
using Operator.Core.Model;
using Store.Protocol.Upgrades;

namespace Operator.Controller.Members;

/// <summary>Reads and raises a cluster's feature level through one member.</summary>
sealed class UpgradeClient(MemberSession member)
{
    /// <summary>Long enough for the member to give up on an unreachable standby and report the cause.</summary>
    static readonly TimeSpan FinalizeTimeout = TimeSpan.FromSeconds(25);

    /// <summary>Returns a client, or <c>null</c> if no member is available.</summary>
    public static UpgradeClient? Connect(
        MemberPool members,
        ClusterView view,
        string? token,
        CancellationToken cancellation
    ) => members.TrustedVoterOf(view) is { } voter ? new(members.Session(voter, token, cancellation)) : null;

    /// <summary>Adds the feature levels and the members' versions to a view, unless the call fails.</summary>
    public async Task<ClusterView> AddToAsync(ClusterView view) =>
        await member.TryAsync<UpgradeStatus?>(
            async () => await member.Upgrades.StatusAsync(new(), member.ShortTimeout),
            _ => null
        )
            is { } status
            ? view.With(Read(status))
                .With(
                    new MemberVersions(
                        status.Members.ToLookup(each => each.Name, each => each.Version, StringComparer.Ordinal)
                    )
                )
            : view;

    public Task<ReconcileError?> FinalizeAsync(int featureLevel) =>
        member.ChangeAsync(async () =>
            await member.Upgrades.FinalizeAsync(
                new() { FeatureLevel = (uint)featureLevel },
                member.Options(FinalizeTimeout)
            )
        );

    /// <summary>
    /// The store's available level drops while a new member has not started, as if that member ran an older version.
    /// Only the members that have published their level count here.
    /// </summary>
    static UpgradeState? Read(UpgradeStatus status)
    {
        var published = status.Members.Select(each => each.MaxFeatureLevel).Where(level => level > 0).ToList();
        return status.FeatureLevel == 0 || published.Count == 0
            ? null
            : new(checked((int)status.FeatureLevel), checked((int)Math.Max(status.FeatureLevel, published.Min())));
    }
}
