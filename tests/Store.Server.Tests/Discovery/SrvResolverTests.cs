using Store.Client;
using Xunit;

namespace Store.Server.Tests;

public sealed class SrvResolverTests
{
    static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task An_answer_that_exceeds_a_datagram_is_complete()
    {
        var hosts = Enumerable.Range(0, 30).Select(number => $"member-{number}.example.test").ToArray();
        using var dns = new FakeDnsServer(new() { ["example.test"] = [.. hosts.Select(host => (1, 2380, host))] });

        var targets = await new SrvResolver([dns.EndPoint]).FindAsync("example.test", Token);

        Assert.Equal(hosts, targets.Select(target => target.Host));
    }

    [Fact]
    public async Task The_next_server_is_queried_after_a_server_failure_but_not_about_a_missing_name()
    {
        const string Failing = $"example.{FakeDnsServer.FailingDomain}";
        using var first = new FakeDnsServer([]);
        using var second = new FakeDnsServer(new() { [Failing] = [(1, 1, "a")], ["example.test"] = [(1, 2, "b")] });
        var resolver = new SrvResolver([first.EndPoint, second.EndPoint]);

        Assert.Equal(new SrvTarget("a", 1), Assert.Single(await resolver.FindAsync(Failing, Token)));
        Assert.Empty(await resolver.FindAsync("example.test", Token));
    }

    [Fact]
    public async Task A_name_with_a_trailing_dot_is_not_completed_with_the_search_domains()
    {
        using var dns = new FakeDnsServer(new() { ["example.test"] = [(1, 2380, "a")] });
        var resolver = new SrvResolver([dns.EndPoint], "test");

        Assert.Single(await resolver.FindAsync("example.test.", Token));
        Assert.Empty(await resolver.FindAsync("example.", Token));
    }

    [Fact]
    public async Task An_invalid_name_fails_like_any_other_lookup()
    {
        using var dns = new FakeDnsServer([]);
        var name = $"{new string('a', 64)}.test";

        var error = await Assert.ThrowsAsync<IOException>(() => new SrvResolver([dns.EndPoint]).FindAsync(name, Token));

        Assert.StartsWith($"looking up {name}: ", error.Message, StringComparison.Ordinal);
    }
}
