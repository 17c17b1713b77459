using Operator.Api;
using Operator.Core.Model;

namespace Operator.Core.Bootstrap;

/// <summary>
/// Bootstraps a cluster exactly once. The cluster starts empty, from a backup, or from retained volumes.
/// </summary>
sealed class BootstrapFeature : Feature
{
    internal static readonly Rule Token = new("Token", Stage.Guard + 70, BootstrapRules.MintToken);
    internal static readonly Rule Bootstrap = new("Bootstrap", Stage.Members, BootstrapRules.Bootstrap)
    {
        Blocking = Blocking.Always,
    };

    public override IEnumerable<Rule> Rules { get; } = [Token, Bootstrap];

    public override IEnumerable<string?> Validate(StoreCluster cluster) => [BootstrapSource.Check(cluster)];

    public override void ConfigureMember(PodBuilder pod, MemberIdentity member) => RestoreContainer.AddTo(pod, member);
}
