using System.Net;
using System.Text.Json.Nodes;
using Xunit;
using static Store.Server.Tests.StoredObjects;

namespace Store.Server.Tests;

/// <summary>Tests the restores of <c>store console</c> and <c>store restore</c> with a mock API server.</summary>
[Tier2]
public sealed class ObjectUndoRoutesTests(ObjectUndoRoutesTests.Cluster cluster)
    : IClassFixture<ObjectUndoRoutesTests.Cluster>
{
    const string Finalizer = "example.com/cleanup";

    static CancellationToken Token => TestContext.Current.CancellationToken;

    MockApiServer Api => cluster.Api;

    [Fact]
    public async Task A_restore_names_the_finalizer_that_it_waits_for_lets_others_proceed_and_can_be_canceled()
    {
        foreach (var key in (string[])["namespaces/stuck", "configmaps/stuck/a", "namespaces/gone"])
            await Api.PutAsync(key);
        await Api.PutAsync(
            "namespaces/stuck",
            $$"""
            {"metadata":{"deletionTimestamp":"2026-12-01T00:00:00Z"},
             "status":{"conditions":[{"status":"True","message":"finalizers remaining: {{Finalizer}}"}]} }
            """
        );
        await Api.DeleteAsync("configmaps/stuck/");
        await Api.DeleteAsync("namespaces/gone");
        var stuck = await PlanAsync("stuck");
        Assert.Contains(Finalizer, (string?)stuck["objects"]![0]!["note"], StringComparison.Ordinal);

        using var request = new HttpRequestMessage(HttpMethod.Post, "/local/restore/apply");
        request.Content = new StringContent(RequestFor(stuck));
        using var response = await cluster.Console.Http.SendAsync(
            request,
            HttpCompletionOption.ResponseHeadersRead,
            Token
        );
        using var lines = new StreamReader(await response.Content.ReadAsStreamAsync(Token));
        var waiting = await NextAsync();
        Assert.Equal("waiting", (string?)waiting["outcome"]);
        Assert.Contains(Finalizer, (string?)waiting["message"], StringComparison.Ordinal);

        Assert.Equal(1, (int?)(await ApplyAsync(await PlanAsync("gone"))).Json["result"]!["restored"]);
        Assert.Contains(
            "another restore is writing",
            (await ApplyAsync(await PlanAsync("stuck"))).Text,
            StringComparison.Ordinal
        );

        Assert.Equal(
            HttpStatusCode.OK,
            (await cluster.Console.PostAsync("/local/restore/cancel", RequestFor(stuck))).Status
        );
        Assert.Equal("canceled", (string?)(await NextAsync())["outcome"]);
        Assert.Equal("canceled", (string?)(await NextAsync())["outcome"]);
        Assert.Equal(2, (int?)(await NextAsync())["canceled"]);
        Assert.Null(await Api.GetAsync("configmaps/stuck/a"));

        async Task<JsonNode> NextAsync() => JsonNode.Parse((await lines.ReadLineAsync(Token))!)!["result"]!;
    }

    [Fact]
    public async Task A_deletion_has_as_many_objects_as_its_plan_and_deselected_ones_are_not_written()
    {
        foreach (var key in (string[])["namespaces/shop", "configmaps/shop/a", "configmaps/shop/b", "events/shop/a"])
            await Api.PutAsync(key);
        await Api.PutAsync("namespaces/shop", """{"metadata":{"deletionTimestamp":"2026-12-01T00:00:00Z"}}""");
        foreach (var start in (string[])["configmaps/shop/", "events/shop/", "namespaces/shop"])
            await Api.DeleteAsync(start);
        var counted = (string?)(await DeletionsAsync("shop"))[0]!["counts"]!["deleted"];
        var plan = await PlanAsync("shop");
        Assert.Equal(("4", 4), (counted, plan["objects"]!.AsArray().Count));

        Assert.Contains(
            "select both or neither",
            (await ApplyAsync(plan, "namespaces/shop")).Text,
            StringComparison.Ordinal
        );
        Assert.Equal(2, (int?)(await ApplyAsync(plan, "configmaps/shop/a")).Json["result"]!["restored"]);

        Assert.Null(await Api.GetAsync("configmaps/shop/a"));
        Assert.NotNull(await Api.GetAsync("configmaps/shop/b"));
    }

    [Fact]
    public async Task The_plan_of_too_many_objects_to_list_omits_a_later_deletion()
    {
        await Api.PutAsync("namespaces/many");
        for (var i = 0; i <= 100; i++)
            await Api.PutAsync($"configmaps/many/old-{i}");
        await Api.PutAsync("configmaps/many/later");
        await Api.DeleteAsync("configmaps/many/old-");
        await Api.PutAsync("configmaps/many/later", """{"data":{}}""");
        await Api.DeleteAsync("configmaps/many/later");

        Assert.Equal(101, (await PlanAsync("many", index: 1))["objects"]!.AsArray().Count);
    }

    [Fact]
    public async Task The_second_write_of_a_restore_does_not_hide_the_version_that_it_replaced()
    {
        await Api.PutAsync("namespaces/edited");
        foreach (var version in (int[])[1, 2, 3])
            await Api.PutAsync("configmaps/edited/a", $$"""{"data":{"version":"{{version}}"} }""");

        foreach (var expected in (string[])["2", "3"])
        {
            string[] restore = ["restore", "-n", "edited", "--resource", "configmap/a", "--previous", "--yes"];
            (
                await Shell.RunAsync(
                    Binaries.Store,
                    [.. restore, .. cluster.Flags],
                    null,
                    Wait.DefaultTimeout,
                    cancellationToken: Token
                )
            ).Succeeded();
            Assert.Equal(expected, (string?)(await Api.GetAsync("configmaps/edited/a"))!["data"]!["version"]);
        }
    }

    static string RequestFor(JsonNode plan, params string[] excluded) =>
        new JsonObject
        {
            ["plan"] = (string?)plan["plan"],
            ["excluded"] = new JsonArray([.. excluded.Select(key => JsonValue.Create(Base64("/registry/" + key)))]),
        }.ToJsonString();

    Task<ConsoleResponse> ApplyAsync(JsonNode plan, params string[] excluded) =>
        cluster.Console.PostAsync("/local/restore/apply", RequestFor(plan, excluded));

    async Task<JsonNode> DeletionsAsync(string space)
    {
        var request = $$"""{"key":"AA==","range_end":"AA==","deletions_only":true,"namespace":"{{space}}"}""";
        return (await cluster.Console.PostAsync("/v3/history/activity", request)).Json["result"]!["groups"]!;
    }

    async Task<JsonNode> PlanAsync(string space, int index = 0)
    {
        var group = (await DeletionsAsync(space))[index]!.ToJsonString();
        var plan = await cluster.Console.PostAsync("/local/restore/plan", $$"""{"group":{{group}} }""");
        Assert.True(plan.Status == HttpStatusCode.OK, plan.Text);
        return plan.Json;
    }

    /// <summary>A member with an API server and a console. Each test uses its own namespaces.</summary>
    public sealed class Cluster : IAsyncLifetime
    {
        MemberProcess member = null!;

        public MockApiServer Api { get; private set; } = null!;

        public ConsoleProcess Console { get; private set; } = null!;

        public string[] Flags => [$"--endpoints={member.ClientUrl}", $"--kubeconfig={Api.Kubeconfig}"];

        public async ValueTask InitializeAsync()
        {
            member = await MemberProcess.StartSingleAsync();
            Api = await MockApiServer.StartAsync(member);
            Console = await ConsoleProcess.StartAsync(Flags);
            await Console.OpenSessionAsync();
        }

        public async ValueTask DisposeAsync()
        {
            await Console.DisposeAsync();
            await Api.DisposeAsync();
            await member.DisposeAsync();
        }
    }
}
