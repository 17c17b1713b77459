using Operator.Api;
using Operator.Core.Model;

namespace Operator.Core.Bootstrap;

/// <summary>Starts a cluster once: empty, from a backup, or from retained volumes.</summary>
sealed class BootstrapFeature : Feature
{
    internal static readonly Rule Token = new("Token", Stage.Guard + 70, BootstrapRules.MintToken);
    internal static readonly Rule Form = new("Form", Stage.Members, BootstrapRules.Form) { Blocking = Blocking.Always };

    public override IEnumerable<Rule> Rules { get; } = [Token, Form];

    public override IEnumerable<string?> Validate(StoreCluster cluster) => [BootstrapLatch.Check(cluster)];

    public override void ConfigureMember(PodBuilder pod, MemberIdentity member) => RestoreContainer.AddTo(pod, member);
}
