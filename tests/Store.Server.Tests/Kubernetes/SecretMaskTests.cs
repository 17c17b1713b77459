using System.Text;
using Google.Protobuf;
using Grpc.Core;
using Store.Protocol.History;
using Xunit;
using static Store.Server.Tests.StoredObjects;

namespace Store.Server.Tests;

/// <summary>Tests that the history service and the commands show Secret data only on request.</summary>
[Tier2]
public sealed class SecretMaskTests(ConsoleMember member) : IClassFixture<ConsoleMember>
{
    const string Password = "hunter2-hunter2",
        LastApplied = "kubectl.kubernetes.io/last-applied-configuration";

    static readonly string Encoded = Base64(Password);

    static CancellationToken Token => TestContext.Current.CancellationToken;

    public static TheoryData<string, string> Values =>
        new()
        {
            { "secrets/shop/db", Json("v1", "Secret", $$""" "data":{"password":"{{Encoded}}"} """) },
            { "secrets/shop/plain", Json("v1", "Secret", $$""" "stringData":{"password":"{{Password}}"} """) },
            { "secrets/shop/malformed", Json("v1", "Secret", $$""" "data":["{{Password}}"] """) },
            {
                "secrets/shop/applied",
                Json("v1", "Secret", $$""" "metadata":{"annotations":{"{{LastApplied}}":"{{Password}}"} } """)
            },
            {
                "configmaps/shop/sh.helm.release.v1.web.v1",
                Json(
                    "v1",
                    "ConfigMap",
                    $$""" "metadata":{"labels":{"owner":"helm"} },"data":{"release":"{{Encoded}}"} """
                )
            },
            { "secrets/shop/truncated", $$"""{"apiVersion":"v1","kind":"Secret","data":"{{Password}}""" },
            { "secrets/shop/corrupt", $"k8s\0{Password}" },
            { "secrets/shop/encrypted", $"k8s:enc:aescbc:v1:key1:{Password}" },
            // A Secret in protobuf: the type, and then a data entry with the name "p".
            {
                "secrets/shop/binary",
                $"k8s\0\n\f\n\u0002v1\u0012\u0006Secret\u0012\u0016\u0012\u0014\n\u0001p\u0012\u000f{Password}"
            },
        };

    UserClient Root => member.Cluster.Root;

    [Theory]
    [MemberData(nameof(Values))]
    public async Task Every_query_masks_the_data_until_one_object_is_revealed(string path, string value)
    {
        var key = Bytes("/custom/" + path);
        var written = new PointInTime { Revision = await Root.PutAsync("/custom/" + path, value) };
        var deleted = await Root.RemoveAsync("/custom/" + path);
        var content = new ContentRequest
        {
            Key = key,
            At = written,
            Yaml = true,
        };
        var history = Root.History;
        IMessage[] responses =
        [
            await history.Content(content, cancellationToken: Token).MergedAsync(),
            await history.Changes(new() { Key = key, Yaml = true }, cancellationToken: Token).MergedAsync(),
            await history
                .Difference(
                    new()
                    {
                        Key = key,
                        From = written,
                        Yaml = true,
                    },
                    cancellationToken: Token
                )
                .MergedAsync(),
            await history
                .Restore(
                    new()
                    {
                        Key = key,
                        To = written,
                        DryRun = true,
                        Raw = true,
                        Yaml = true,
                    },
                    cancellationToken: Token
                )
                .MergedAsync(),
            await history
                .Revert(
                    new()
                    {
                        Revision = deleted,
                        DryRun = true,
                        Raw = true,
                        Yaml = true,
                    },
                    cancellationToken: Token
                )
                .MergedAsync(),
        ];
        Assert.All(responses, response => Assert.Contains("***", TextOf(response), StringComparison.Ordinal));
        Assert.DoesNotContain(responses, response => Reveals(TextOf(response)));
        Assert.True(((ContentResponse)responses[0]).Masked);

        content.Reveal = true;
        var revealed = await history.Content(content, cancellationToken: Token).MergedAsync();
        Assert.Equal((true, false), (Reveals(TextOf(revealed)), revealed.Masked));
        content.RangeEnd = EndOf("/custom/");
        var range = await Assert.ThrowsAsync<RpcException>(() =>
            history.Content(content, cancellationToken: Token).MergedAsync()
        );
        Assert.Equal(StatusCode.InvalidArgument, range.StatusCode);
    }

    [Fact]
    public async Task A_diff_marks_the_changed_entries_and_does_not_depend_on_their_data()
    {
        var first = await ChangeAsync("YQ==");
        Assert.EndsWith("  same: \"***\"\n  password: \"*** (before)\"\n", first.Before, StringComparison.Ordinal);
        Assert.EndsWith("  same: \"***\"\n  password: \"*** (after)\"\n", first.After, StringComparison.Ordinal);
        Assert.Equal(first, await ChangeAsync(Encoded));

        async Task<(string Before, string After)> ChangeAsync(string password)
        {
            const string key = "/diff/secrets/shop/db";
            foreach (var data in new[] { "b2xk", password })
                await Root.PutAsync(key, Json("v1", "Secret", $$""" "data":{"same":"eA==","password":"{{data}}"} """));
            var request = new ChangesRequest
            {
                Key = Bytes(key),
                Limit = 1,
                Yaml = true,
            };
            var change = (await Root.History.Changes(request, cancellationToken: Token).MergedAsync()).Changes[0];
            return (change.Before.Value.ToStringUtf8(), change.After.Value.ToStringUtf8());
        }
    }

    [Fact]
    public async Task The_values_of_other_applications_are_not_masked()
    {
        await Root.PutAsync("/app/secrets/db/password", Password);
        var request = new ContentRequest { Key = Bytes("/app/secrets/db/password"), Yaml = true };
        var content = await Root.History.Content(request, cancellationToken: Token).MergedAsync();
        Assert.Equal((Bytes(Password), false, false), (content.Kvs[0].Value, content.Masked, content.Kubernetes));
    }

    [Fact]
    public async Task The_commands_print_Secret_data_only_with_reveal()
    {
        const string key = "/cli/secrets/shop/db";
        var value = Json("v1", "Secret", $$""" "a":"{{Password}}" """);
        var revision = (await Root.PutAsync(key, value)).ToString(System.Globalization.CultureInfo.InvariantCulture);
        await Root.RemoveAsync(key);
        string[][] commands =
        [
            ["show", key, "--at", revision],
            ["show", key, "--at", revision, "-o", "raw"],
            ["history", key, "-o", "json"],
            ["diff", key, "--since", revision],
            ["restore", key, "--at", revision, "--raw", "--dry-run"],
        ];
        foreach (var command in commands)
            Assert.Equal((false, true), (await PrintsAsync(command), await PrintsAsync([.. command, "--reveal"])));

        async Task<bool> PrintsAsync(string[] command) =>
            (await member.RunAsync(command)).Output is var output
            && (Reveals(output) || output.Contains(Base64(value), StringComparison.Ordinal));
    }

    static string TextOf(IMessage message) => Encoding.Latin1.GetString(message.ToByteArray());

    static bool Reveals(string text) =>
        text.Contains(Password[..7], StringComparison.Ordinal) || text.Contains(Encoded, StringComparison.Ordinal);
}
