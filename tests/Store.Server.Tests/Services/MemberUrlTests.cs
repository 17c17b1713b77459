using Store.Node.Configuration;
using Xunit;

namespace Store.Server.Tests;

public class MemberUrlTests
{
    /// <summary>The cases match the peer URLs that etcd accepts and rejects when a member is added.</summary>
    [Theory]
    [InlineData(true, "http://10.0.0.3:2380")]
    [InlineData(true, "https://s3.example.com:2380", "https://[fd00::3]:2380")]
    [InlineData(true, "unix:///run/peer.sock")]
    [InlineData(true, "http://[10.0.0.3]:2380")]
    [InlineData(false)]
    [InlineData(false, "http://10.0.0.3:2380/")]
    [InlineData(false, "http://10.0.0.3")]
    [InlineData(false, "http://10.0.0.3:2380/members")]
    [InlineData(false, "10.0.0.3:2380")]
    [InlineData(false, "http://a\npeer b@10.0.0.3:2380")]
    [InlineData(false, "http://10.0.0.3:2380", "nowhere")]
    public void A_member_can_be_added_only_with_peer_URLs_that_are_valid_at_startup(
        bool expected,
        params string[] urls
    ) => Assert.Equal(expected, MemberUrls.AreValid([.. urls]));

    /// <summary>
    /// Without the same normalization, a new member would not find its own URL in the list that <c>etcdctl member
    /// add</c> prints.
    /// </summary>
    [Fact]
    public void Brackets_and_whitespace_are_normalized_in_the_same_way_as_in_flags() =>
        Assert.Equal(
            ["http://10.0.0.3:2380", "https://[fd00::3]:2380"],
            MemberUrls.Normalize([" https://[fd00::3]:2380", "http://[10.0.0.3]:2380"])
        );
}
