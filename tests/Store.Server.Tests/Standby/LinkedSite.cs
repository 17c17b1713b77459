using Xunit;

namespace Store.Server.Tests;

/// <summary>
/// A member with authentication on which tests run commands. Other sites reach it through a proxy, so that the link can
/// be delayed or cut while clients still reach the member.
/// </summary>
sealed class LinkedSite : IAsyncDisposable
{
    readonly int port = Ports.Allocate();

    LinkedSite(TenantCluster cluster)
    {
        (Cluster, Link) = (cluster, new(port, cluster.Members[0].ClientPort));
        Credentials = Directory.CreateDirectory(Path.Combine(cluster.Members.DirectoryPath, "credentials")).FullName;
        File.WriteAllText(Path.Combine(Credentials, "password"), TenantCluster.PasswordOf("root"));
    }

    public TenantCluster Cluster { get; }

    public TcpProxy Link { get; }

    public string Url => $"http://127.0.0.1:{port}";

    public string Credentials { get; }

    /// <summary>The arguments that select this site as a source.</summary>
    public string AsSource => $"{Url} --credentials-dir {Credentials}";

    public static async Task<LinkedSite> StartAsync(params string[] flags) =>
        new(await TenantCluster.StartAsync(1, tls: false, Sites.Token, flags));

    /// <summary>Runs a command that must succeed as root, and returns its output.</summary>
    public async Task<string> RunAsync(string arguments, string? input = null) =>
        (await TryAsync(arguments, input)).Succeeded().Output;

    public Task<ShellResult> TryAsync(string arguments, string? input = null) =>
        ManagedCluster.RunStoreAsync([.. arguments.Split(' '), .. Cluster.Root.Flags], input);

    public async Task PrintsAsync(string arguments, string pattern, string? input = null) =>
        Assert.Matches(pattern, await RunAsync(arguments, input));

    /// <summary>Asserts that a command fails with one line, which may follow its progress.</summary>
    public async Task FailsAsync(string arguments, string pattern)
    {
        var result = await TryAsync(arguments);
        Assert.True(result.ExitCode == 1, $"{arguments}: {result}");
        var lines = result.Error.TrimEnd().Split('\n');
        Assert.Matches(pattern, Assert.Single(lines, line => !line.StartsWith("Waiting:", StringComparison.Ordinal)));
    }

    public async ValueTask DisposeAsync()
    {
        await Link.DisposeAsync();
        await Cluster.DisposeAsync();
    }
}
