using Xunit;

namespace EndToEnd.Tests;

/// <summary>Tests the plans of the console in a real browser, with a mock of the API server.</summary>
public sealed class UndoStoryTests
{
    [Fact]
    public async Task A_plan_holds_the_chosen_change_and_can_be_edited_and_canceled()
    {
        await using var member = await MemberProcess.StartSingleAsync();
        await using var api = await MockApiServer.StartAsync(member);
        await api.PutAsync("namespaces/shop");
        foreach (var version in (int[])[1, 2, 3])
            await api.PutAsync("configmaps/shop/prices", $$"""{"data":{"version":"v{{version}}"} }""");
        await api.PutAsync("configmaps/shop/prices", """{"data":{"version":"v3"},"status":{"ready":true}}""");
        await api.PutAsync("namespaces/stuck");
        for (var i = 0; i < 12; i++)
            await api.PutAsync($"configmaps/stuck/part-{i}");
        await api.PutAsync(
            "namespaces/stuck",
            """{"metadata":{"deletionTimestamp":"2026-12-01T00:00:00Z","finalizers":["example.com/cleanup"]}}"""
        );
        await api.DeleteAsync("configmaps/stuck/");
        await using var console = await ConsoleProcess.StartAsync([
            $"--endpoints={member.ClientUrl}",
            $"--kubeconfig={api.Kubeconfig}",
        ]);

        await BrowserStory.RunAsync("plans.js", member.ClientUrl, console.Link.AbsoluteUri);

        Assert.Equal("v2", (string?)(await api.GetAsync("configmaps/shop/prices"))!["data"]!["version"]);
    }
}
