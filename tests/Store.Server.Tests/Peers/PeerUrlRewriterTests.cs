using Store.Node.Peers;
using Xunit;

namespace Store.Server.Tests;

public sealed class PeerUrlRewriterTests
{
    [Theory]
    [InlineData("http://s-2-0.s-peers.shop.svc:2380", "http://s-2-0.s-peers.trial.svc:2380")]
    [InlineData("https://s-0.s.shop.svc.cluster.local:2380", "https://s-0.s.trial.svc.cluster.local:2380")]
    [InlineData("http://etcd.example.com:2380", "http://etcd.example.com:2380")]
    [InlineData("http://10.1.2.3:2380", "http://10.1.2.3:2380")]
    [InlineData("http://localhost:2380", "http://localhost:2380")]
    public void Pod_DNS_names_are_rewritten_to_the_namespace_of_the_restored_cluster(
        string original,
        string expected
    ) => Assert.Equal(expected, PeerUrlRewriter.Rewrite(original, "trial"));
}
