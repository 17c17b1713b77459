using Xunit;

namespace EndToEnd.Tests;

[Collection<KubernetesInstallation>]
public sealed class KubernetesTenantMoveTests(KubernetesDemo demo, ITestOutputHelper output)
{
    /// <summary>The source is deleted a minute later, which <see cref="KubernetesMoveCrashTests"/> covers.</summary>
    [Fact]
    public async Task An_API_server_runs_through_a_move_of_its_tenant()
    {
        demo.RequireKubernetes();
        LocalNodes.Require();
        var plane = new MovingControlPlane("moving", output);
        await plane.RunAsync(async request =>
        {
            await request();
            await plane.UntilAsync(plane.IsServedByTarget);
        });
    }
}
