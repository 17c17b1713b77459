using System.Text.Json.Nodes;
using Xunit;

namespace Store.Server.Tests;

/// <summary>A member with authentication and an audit log, which the tests of one class share.</summary>
public sealed class ManagedCluster : IAsyncLifetime
{
    public CertificateDirectory Files { get; } = new();

    public TenantCluster Cluster { get; private set; } = null!;

    public async ValueTask InitializeAsync() =>
        Cluster = await TenantCluster.StartAsync(
            1,
            tls: false,
            CancellationToken.None,
            $"--audit-log-path={Files["audit.log"]}",
            "--audit-log-level=Request",
            "--quota-backend-bytes=1099511627776"
        );

    /// <summary>Runs <c>store tenant</c> as root.</summary>
    public Task<ShellResult> RunAsync(string arguments, string? input = null) =>
        RunStoreAsync(["tenant", .. arguments.Split(' '), .. Cluster.Root.Flags], input);

    public static Task<ShellResult> RunStoreAsync(string[] arguments, string? input = null) =>
        Shell.RunAsync(
            Binaries.Store,
            arguments,
            null,
            TimeSpan.FromMinutes(2),
            input,
            TestContext.Current.CancellationToken
        );

    public async Task<JsonNode> RunJsonAsync(string arguments) =>
        JsonNode.Parse((await RunAsync(arguments + " -o json")).Succeeded().Output)!;

    public async ValueTask DisposeAsync()
    {
        await Cluster.DisposeAsync();
        Files.Dispose();
    }
}
