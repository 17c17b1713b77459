using Xunit;

namespace EndToEnd.Tests;

/// <summary>Tests the console's Keys page in a real browser.</summary>
public sealed class KeyBrowserTests
{
    [Fact]
    public async Task Viewing_and_editing_keep_the_bytes_of_a_value()
    {
        await using var member = await MemberProcess.StartSingleAsync();
        await BrowserStory.RunAsync("values.js", member.ClientUrl);
    }

    [Fact]
    public async Task Users_find_and_create_keys_and_are_offered_only_permitted_actions()
    {
        await using var cluster = await TenantCluster.StartAsync(1, tls: false, TestContext.Current.CancellationToken);
        var shop = await cluster.CreateTenantAsync("shop");
        await shop.PutAsync("/title", "Shop");
        await BrowserStory.RunAsync("browsing.js", cluster.Members[0].ClientUrl);
    }
}
