using Xunit;

namespace Kubernetes.Tests;

[Collection<KubernetesInstallation>]
[Soak(Shard.KubernetesTenants)]
public sealed class KubernetesTenantMoveTests(ITestOutputHelper output)
{
    /// <summary>The source is deleted a minute later, which <see cref="KubernetesMoveCrashTests"/> covers.</summary>
    [Fact]
    public async Task An_API_server_runs_through_a_move_of_its_tenant()
    {
        var plane = new MovingControlPlane("moving", output);
        await plane.RunAsync(async request =>
        {
            await request();
            await plane.UntilAsync(plane.IsServedByTarget);
        });
    }
}
