using Store.Node.Configuration;
using Xunit;

namespace Store.Server.Tests;

public class MemberUrlTests
{
    /// <summary>What etcd takes and refuses as the peer URLs of a member that is added.</summary>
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
    public void A_member_is_added_only_under_urls_that_it_can_be_started_with(bool expected, params string[] urls) =>
        Assert.Equal(expected, MemberUrls.AreValid([.. urls]));

    /// <summary>The member would else not find itself in the list that `etcdctl member add` prints.</summary>
    [Fact]
    public void Brackets_and_blanks_are_taken_away_as_they_are_from_the_flags_of_the_member() =>
        Assert.Equal(
            ["http://10.0.0.3:2380", "https://[fd00::3]:2380"],
            MemberUrls.Normalize([" https://[fd00::3]:2380", "http://[10.0.0.3]:2380"])
        );
}
