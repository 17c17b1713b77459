using System.Text;
using Xunit;

namespace Store.State.Tests;

public sealed class KubernetesKeysTests
{
    [Theory]
    [InlineData("/registry/pods/default/web-1", true)]
    [InlineData("/registry/replicasets/default/web-1", true)]
    [InlineData("/registry/endpointslices/default/web", true)]
    [InlineData("/registry/services/endpoints/default/web", true)]
    [InlineData("/registry/events/default/web.1", true)]
    [InlineData("/registry/leases/kube-node-lease/node-1", true)]
    [InlineData("/registry/masterleases/10.0.0.1", true)]
    [InlineData("/registry/ranges/serviceips", true)]
    [InlineData("/registry/services/specs/default/web", false)]
    [InlineData("/registry/podtemplates/default/web", false)]
    [InlineData("/registry/deployments/default/pods", false)]
    [InlineData("/pods/default/web-1", false)]
    public void Keys_with_runtime_state_that_Kubernetes_recreates_are_ephemeral(string key, bool isEphemeral)
    {
        Assert.Equal(isEphemeral, KubernetesKeys.IsEphemeral(Encoding.UTF8.GetBytes(key)));
        Assert.Equal(
            isEphemeral,
            KubernetesKeys.IsEphemeral([.. Keyspace.PrefixOf(7), .. Encoding.UTF8.GetBytes(key)])
        );
    }
}
