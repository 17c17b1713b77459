using Operator.Api;
using Operator.Controller.Certificates;
using Operator.Core.Model;
using Xunit;

namespace Operator.Tests;

public sealed class NameTests
{
    [Theory]
    [InlineData("orders-3", 3)]
    [InlineData("orders-12", 12)]
    [InlineData("orders-0", null)]
    [InlineData("orders-03", null)]
    [InlineData("orders-", null)]
    [InlineData("orders-peers", null)]
    [InlineData("orders-eu-3", null)]
    [InlineData("other-3", null)]
    public void Only_member_names_of_this_cluster_are_parsed(string name, int? number) =>
        Assert.Equal(number, MemberName.Parse("orders", name)?.Number);

    [Theory]
    [InlineData("data-orders-3-0", 3)]
    [InlineData("data-orders-3", null)]
    [InlineData("data-0", null)]
    public void A_PVC_name_identifies_its_member(string claim, int? number) =>
        Assert.Equal(number, MemberName.FromClaimName("orders", claim)?.Number);

    [Theory]
    [InlineData("http://orders-3-0.orders-peers.shop.svc:2380", 3)]
    [InlineData("http://10.0.0.1:2380", null)]
    [InlineData("nonsense", null)]
    public void An_unnamed_member_is_identified_by_its_peer_URL(string url, int? number) =>
        Assert.Equal(number, MemberName.FromPeerUrl("orders", url)?.Number);

    [Theory]
    [InlineData(null, null, "registry.example:5000/store:1.0")]
    [InlineData("1.4.2", null, "registry.example:5000/store:1.4.2")]
    [InlineData(null, "other/store", "other/store:1.0")]
    [InlineData("1.4.2", "other/store", "other/store:1.4.2")]
    [InlineData("1.4.2", "other:5000/store", "other:5000/store:1.4.2")]
    [InlineData("1.4.2", "other/store:edge", "other/store:edge")]
    [InlineData("1.4.2", "other/store@sha256:ab", "other/store@sha256:ab")]
    public void The_version_is_used_as_the_tag_unless_the_image_has_a_tag_or_digest(
        string? version,
        string? image,
        string expected
    ) =>
        Assert.Equal(
            expected,
            StoreImage.Resolve(
                new StoreClusterSpec { Version = version, Image = image },
                "registry.example:5000/store:1.0"
            )
        );

    [Fact]
    public void The_common_name_of_a_CA_has_at_most_64_characters() =>
        Assert.Equal(
            64,
            CertificateSigner.CreateCA(new string('a', 114), TimeSpan.FromDays(1), World.Now).CommonName.Length
        );
}
