using Microsoft.Extensions.Time.Testing;
using Operator.Controller.KubernetesApi;
using Operator.Controller.Members;
using Operator.Core.Model;
using Xunit;

namespace Operator.Tests;

public sealed class MemberPoolTests
{
    [Fact]
    public void TLS_credentials_are_cached_until_the_cluster_is_forgotten()
    {
        using var members = new MemberPool(new FakeTimeProvider(), MemberConnection.Open);
        var view = new TlsWorld(1).View();
        view.Pods[0].Status.PodIP = "10.0.0.1";
        MemberTrust Trust() => members.EndpointOf(view, new MemberName("orders", 1))!.Tls!;
        var before = Trust();
        Assert.Same(before, Trust());
        members.Forget(new ObjectKey(World.Namespace, "orders"));
        Assert.NotSame(before, Trust());
    }
}
