using Store.Replication.Sources;
using Xunit;

namespace Store.Server.Tests;

public sealed class ShadowSourceTests
{
    [Theory]
    [InlineData("https://10.0.0.1:2379", "https://10.0.0.2:2379", true)]
    [InlineData("https://127.0.0.1:2379", "https://10.0.0.2:2379", true)]
    [InlineData("https://10.0.0.1:2379", "https://10.0.0.1:2379", false)]
    [InlineData("https://10.0.0.1:2379", "http://10.0.0.2:2379", false)]
    [InlineData("http://10.0.0.1:2379", "http://localhost:2379", false)]
    [InlineData("http://10.0.0.1:2379", "unix://etcd.sock", false)]
    public void An_advertised_URL_is_tried_only_if_it_is_safe(string configured, string advertised, bool isTried) =>
        Assert.Equal(isTried, ShadowSource.Discovered([configured], [advertised]).Any());
}
